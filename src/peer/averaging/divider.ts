/** Tells a gossip peer's learner its part of one learner's rollout, from the peers' speeds and from what the link allows. */
import type { Division } from '../../ports/learner.ts'
import type { PeerId } from '../../ports/network.ts'
import { DEFAULT_MIN_PERIOD_MS } from '../../settings/limits.ts'
import { networkOf } from '../../util/addresses/address-range.ts'
import type { Pace } from '../membership/authors.ts'
import { PACE_FADING } from '../membership/limits.ts'
import { DIVISION, PRIVATE_LINK } from './limits.ts'
import type { FrameContext } from './own-frames.ts'

export interface DividerOptions extends FrameContext {
  readonly minPeriodMs: number
  /** True in lock step, where all peers are equally fast and rounds take no time. */
  readonly driven: boolean
}

export class Divider {
  /** The least time between two rounds. */
  roundMs: number
  readonly #options: DividerOptions
  #division: Division | null = null
  /** This peer's speed, and its steps when that was last measured. */
  #pace: (Pace & { readonly made: number }) | null = null

  constructor(options: DividerOptions) {
    this.#options = options
    this.roundMs = options.minPeriodMs
  }

  /** Call in each round, with the peers that are being averaged and the `snapshots` that a round brings. Returns `Division.peers`. */
  divide(others: readonly PeerId[], snapshots: number): number {
    const { authors, learner, run, driven, onFailure } = this.#options
    if (this.#division === null && others.length === 0) return 1
    const speed = driven ? 0 : this.#speed()
    const ratios = others.map((id) => {
      const { steps = 0, tookMs = 0 } = authors.get(id)?.pace ?? {}
      const ratio = speed > 0 && tookMs >= DIVISION.timedMs ? steps / tookMs / speed : 1
      return Math.min(DIVISION.speedRatio, Math.max(1 / DIVISION.speedRatio, ratio))
    })
    const [measured, equal] = [ratios.reduce((sum, ratio) => sum + ratio, 1), 1 + others.length]
    const peers = Math.min(run.manifest.averaging.shrink ?? DIVISION.mostPeers, isNear(measured, equal) ? equal : measured)
    this.roundMs = this.#roundMs(snapshots)
    const [last, leastSteps] = [this.#division, DIVISION.tolerance * speed * this.roundMs]
    const isSame = last !== null && (peers === equal ? last.peers === peers : isNear(last.peers, peers))
    if (isSame && isNear(last.leastSteps, leastSteps)) return last.peers
    this.#division = { peers, leastSteps }
    learner.setDivision(this.#division).catch(onFailure)
    return peers
  }

  /** The default of `minPeriodMs` is meant for the Internet. A private network carries more, unless the user has set another value. */
  #roundMs(snapshots: number): number {
    const { network, minPeriodMs, frameBytes } = this.#options
    const isPrivate = ({ observed = '' }): boolean => networkOf(observed)?.isPublic === false
    if (minPeriodMs !== DEFAULT_MIN_PERIOD_MS || snapshots === 0 || !network.peers().every(isPrivate)) return minPeriodMs
    return Math.min(minPeriodMs, snapshots * Math.max(PRIVATE_LINK.leastMs, frameBytes / PRIVATE_LINK.bytesPerMs))
  }

  /** This peer's steps per millisecond, or 0 until they are known. */
  #speed(): number {
    const { clock, learner } = this.#options
    const now = { atMs: clock.now(), made: learner.progress().steps }
    this.#pace ??= { ...now, steps: 0, tookMs: 0 }
    const { atMs, made, steps, tookMs } = this.#pace
    if (now.atMs - atMs >= DIVISION.sampleMs)
      this.#pace = { ...now, steps: PACE_FADING * steps + now.made - made, tookMs: PACE_FADING * tookMs + now.atMs - atMs }
    return this.#pace.steps / Math.max(1, this.#pace.tookMs)
  }
}

function isNear(a: number, b: number): boolean {
  return Math.max(a, b) <= DIVISION.tolerance * Math.min(a, b)
}
