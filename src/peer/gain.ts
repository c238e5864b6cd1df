/**
 * A swarm's gain: its steps per second, divided by those that its fastest peer would make alone. `status`, the dashboard and the summary
 * all get that figure from here.
 *
 * A swarm can slow its peers, for example if they share cores or a simulator's server. So a gain is claimed only if some peer's speed was
 * measured while no other peer trained.
 */
import type { Gain } from '../observe/events.ts'
import type { PeerSpeed } from '../ports/group.ts'
import type { Progress } from '../ports/learner.ts'
import type { PeerId } from '../ports/network.ts'
import type { RunLedger } from './ledger/ledger.ts'
import type { PeerContext } from './membership/context.ts'
import { PACE_FADING } from './membership/limits.ts'
import { speedOf } from './membership/totals.ts'

/** A peer's speed alone is measured for at least this many milliseconds, after as many in which its code is still being compiled. */
const LEAST_ALONE_MS = 1_000

/** The speed alone is that of the fastest of this many spans, because a joiner can slow this peer while it is still starting. */
const ALONE_SPANS = 3

/** An environment step of this many milliseconds decides a peer's speed. Faster steps are timed too roughly, and other work counts too. */
const DECIDING_STEP_MS = 2

/** Added peers have helped if each brought at least this fraction of what each earlier peer made. */
const LEAST_HELP = 0.25

/** The gain with a number of peers is remembered once that number has held for this many `stats` events, because speeds settle slowly. */
const SETTLED_TICKS = 3

/** `measuredAlone` is the highest speed of any peer while no other trained. Null with one peer, or without that speed. */
export function gainOf(speeds: readonly PeerSpeed[], measuredAlone: number | null): Gain | null {
  if (speeds.length < 2 || measuredAlone === null) return null
  const aloneStepsPerSecond = Math.max(measuredAlone, ...speeds.map(({ now, withoutWaits = now }) => withoutWaits))
  return { peers: speeds.length, factor: speeds.reduce((sum, { now }) => sum + now, 0) / aloneStepsPerSecond, aloneStepsPerSecond }
}

/** Whether the peers that were added since the gain was `before` have raised it enough to expect more from another. */
export function haveHelped(now: Pick<Gain, 'peers' | 'factor'>, before: Pick<Gain, 'peers' | 'factor'>): boolean {
  return (now.factor - before.factor) / (now.peers - before.peers) >= (LEAST_HELP * before.factor) / before.peers
}

interface Mark {
  readonly atMs: number
  readonly steps: number
}

export class GainMeter {
  /** The highest speed that this process has made while no other peer trained. */
  ownAlone: number | null = null
  readonly #context: PeerContext
  readonly #ofMember: (peer: PeerId) => PeerSpeed | undefined
  readonly #ledger: Pick<RunLedger, 'aloneStepsPerSecond'>
  /** Since when this peer has trained alone. `marks` divide that time into spans, each as long as all before it. */
  #stretch: { readonly sinceMs: number; marks: readonly Mark[] } | null = null
  #lastReport = { steps: 0, updates: 0, hadSteps: true }
  /** This peer's recent steps and their time, as for the other peers. It starts again when their number changes. */
  #pace: (Mark & { readonly peers: number; readonly ticks: number; readonly made: number; readonly tookMs: number }) | null = null
  /** The last settled factor with each number of peers. */
  readonly #factors = new Map([[1, 1]])
  readonly #aloneMean = { sum: 0, ticks: 0 }

  /** `ofMember` gives the speed of a peer that is in a group with this one. */
  constructor(context: PeerContext, ofMember: (peer: PeerId) => PeerSpeed | undefined, ledger: Pick<RunLedger, 'aloneStepsPerSecond'>) {
    this.#context = context
    this.#ledger = ledger
    this.#ofMember = ofMember
  }

  /** The returned function stops watching the learner. */
  watch(): () => void {
    return this.#context.learner.onProgress((progress) => this.#timeAlone(progress))
  }

  /** The highest speed that this or a trusted peer has made while no other trained. */
  get measuredAlone(): number | null {
    return Math.max(this.ownAlone ?? 0, this.#ledger.aloneStepsPerSecond ?? 0) || null
  }

  /** The mean of the gain's `aloneStepsPerSecond` while this process has seen several peers train. Null if it never claimed a gain. */
  get meanAlone(): number | null {
    return this.#aloneMean.ticks === 0 ? null : this.#aloneMean.sum / this.#aloneMean.ticks
  }

  /** The present gain of all peers that train, or only of those `among` them. */
  now(among?: readonly PeerId[]): Gain | null {
    const { network, remotes, clock } = this.#context
    const others = remotes.partners().filter((remote) => !remote.heartbeat?.holding && !remotes.isMuted(remote, clock.now()))
    const own = this.#pace?.tookMs ? (1_000 * this.#pace.made) / this.#pace.tookMs : null
    const speeds = [[network.id, own] as const, ...others.map((remote) => [remote.id, speedOf(remote)] as const)].flatMap(([id, now]) =>
      (among?.includes(id) ?? true) ? (this.#ofMember(id) ?? (now ? { now } : [])) : [],
    )
    return gainOf(speeds, this.measuredAlone ?? this.#plannedAlone)
  }

  /** Whether the peers that came last have raised the gain. False if the gain is not known. */
  get hasLastHelped(): boolean {
    const gain = this.now()
    if (gain === null) return false
    const peers = Math.max(...[...this.#factors.keys()].filter((count) => count < gain.peers))
    return haveHelped(gain, { peers, factor: this.#factors.get(peers)! })
  }

  /** Call this at each `stats` event. */
  tick(): void {
    const { learner, clock, remotes } = this.#context
    const [{ steps, holding }, atMs, peers, last] = [learner.progress(), clock.now(), remotes.partnerCount, this.#pace]
    if (holding) this.#pace = null
    else if (last?.peers !== peers) this.#pace = { atMs, steps, peers, ticks: 0, made: 0, tookMs: 0 }
    else {
      const [made, tookMs] = [PACE_FADING * last.made + steps - last.steps, PACE_FADING * last.tookMs + atMs - last.atMs]
      this.#pace = { atMs, steps, peers, ticks: last.ticks + 1, made, tookMs }
    }
    const gain = this.now()
    if (gain === null) return
    this.#aloneMean.sum += gain.aloneStepsPerSecond
    this.#aloneMean.ticks++
    if ((this.#pace?.ticks ?? 0) >= SETTLED_TICKS) this.#factors.set(gain.peers, gain.factor)
  }

  /** The speed that follows from this peer's limit on steps, or from the step that it timed before training, if either decides it. */
  get #plannedAlone(): number | null {
    const { group, machine } = this.#context.learner.describe()
    if (!group?.expectedMs) return null
    const isKnown = group.expectedMs === group.throttledMs || (machine?.step?.stepMs ?? 0) >= DECIDING_STEP_MS
    return isKnown ? (1_000 * group.steps) / group.expectedMs : null
  }

  #timeAlone({ steps, updates, holding }: Progress): void {
    const { clock, remotes } = this.#context
    const last = this.#lastReport
    this.#lastReport = { steps, updates, hadSteps: steps > last.steps }
    if (holding || remotes.partnerCount > 0) {
      this.#stretch = null
      return
    }
    const mark = { atMs: clock.now(), steps }
    this.#stretch ??= { sinceMs: mark.atMs, marks: [] }
    const stretch = this.#stretch
    // Only the beginnings of updates are marks, so that the time between two of them holds whole iterations.
    const beginsUpdate = updates > last.updates && steps > last.steps && last.hadSteps
    if (!beginsUpdate || mark.atMs - stretch.sinceMs < LEAST_ALONE_MS) return
    const speeds = stretch.marks.flatMap((from, i) => {
      const to = stretch.marks[i + 1] ?? mark
      return to.atMs - from.atMs < LEAST_ALONE_MS ? [] : (1_000 * (to.steps - from.steps)) / (to.atMs - from.atMs)
    })
    if (speeds.length > 0) this.ownAlone = Math.max(...speeds)
    const newestMs = stretch.marks.at(-1)?.atMs ?? stretch.sinceMs
    if (mark.atMs - newestMs >= newestMs - stretch.sinceMs) stretch.marks = [...stretch.marks, mark].slice(-ALONE_SPANS)
  }
}
