/**
 * What belongs to the run and not to one peer: how long it has trained, the speed of its fastest peer alone, its budget, and the
 * horizon with which it was continued. Trusted neighbours swap these figures when they connect, and periodically afterwards. Peers up to version 0.7.0 do not take part.
 *
 * The budget is the `--until` of the run's creator. A joiner that was given none follows the budget: it enforces the limits itself, so that
 * it also ends without the creator, and it ends at once when a neighbour reports the end. A joiner with another `--until` keeps its own.
 */
import type { PeerId } from '../../ports/network.ts'
import type { Until } from '../../settings/settings.ts'
import { type Budget, decodeOverview, encodeOverview, MAX_OVERVIEW_BYTES, type Overview } from '../../wire/overview.ts'
import { overviewProtocol } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import { REQUEST_TIMEOUT_MS } from './limits.ts'
import { pollNeighbours } from './polling.ts'

type Limits = Omit<Budget, 'incarnation'>

/** The highest steps per second of a peer alone: as other peers have reported it, and with this peer's own measurement. */
interface AloneSpeeds {
  heardAlone: number | null
  readonly measuredAlone: number | null
}

interface Follower {
  /** Called with the run's budget, and again whenever the creator has been restarted with one. */
  onBudget(budget: Limits): void
  onEnded(reason: string): void
}

export type OverviewMaker = (context: PeerContext, gain: AloneSpeeds) => RunOverview

/** `until` is this peer's own `--until`. */
export function overviewFor(until: Until): OverviewMaker {
  return (context, gain) => new RunOverview(context, gain, until)
}

export class RunOverview {
  readonly #context: PeerContext
  readonly #gain: AloneSpeeds
  readonly #until: Limits
  #budget: Budget | undefined
  #continued: Overview['continued']
  #ended: string | undefined
  #follower: Follower | null = null
  /** False until a joiner has heard how long the run trained before it came. */
  #knowsTime: boolean
  #trainedMs = 0
  /** The clock's reading when `#trainedMs` was right. Null while this peer does not train. */
  #trainedAtMs: number | null = null

  constructor(context: PeerContext, gain: AloneSpeeds, until: Until) {
    this.#context = context
    this.#gain = gain
    this.#until = until
    this.#knowsTime = !context.run.joined
  }

  /** The time in which the run has trained, without starts, pauses and final evaluations. Null if it is not known. */
  get seconds(): number | null {
    return this.#knowsTime ? Math.round(this.#nowMs) / 1_000 : null
  }

  /** Whether this peer's limits and goal are those of the run. If they are not, the run continues when this peer has reached them. */
  get endsWithRun(): boolean {
    const [budget, until] = [this.#budget, this.#until]
    if (budget === undefined) return false
    return this.#follows || (['kind', 'steps', 'total', 'minutes'] as const).every((name) => budget[name] === until[name])
  }

  /** Takes a time that was stored or heard, if it is longer than the known one. */
  noteSeconds(seconds: number): void {
    this.#trainedMs += Math.max(0, 1_000 * seconds - this.#nowMs)
    this.#knowsTime = true
  }

  /** `totalSteps` are those of all trusted peers so far. The returned function stops watching the learner. */
  start(totalSteps: number): () => void {
    const { run, learner, network, clock, incarnation, trusted } = this.#context
    const { kind, steps = Number.POSITIVE_INFINITY, total = Number.POSITIVE_INFINITY } = this.#until
    // A limit that the creator has reached already only asks for its final evaluation, and must not end the other peers.
    if (!run.joined && kind !== 'forever' && learner.progress().steps < steps && totalSteps < total)
      this.#budget = { ...this.#until, incarnation }
    const { continuedHorizon: horizon } = learner.progress()
    if (!run.joined && horizon !== undefined) this.#continued = { incarnation, horizon }
    network.serve(overviewProtocol(run.id), MAX_OVERVIEW_BYTES, async (peer, bytes) => {
      if (this.#believes(peer)) this.#take(bytes)
      return trusted.has(peer) ? this.#encoded() : new Uint8Array()
    })
    return learner.onProgress(({ holding }) => {
      this.#trainedMs = this.#nowMs
      this.#trainedAtMs = holding ? null : clock.now()
    })
  }

  /** Keeps swapping overviews with trusted neighbours until the peer stops. */
  run(): Promise<void> {
    return pollNeighbours(this.#context, this.#believes.bind(this), this.#swap.bind(this))
  }

  /** `follower` is called only if this peer follows the run's budget. The returned function unsubscribes. */
  follow(follower: Follower): () => void {
    if (this.#follows) {
      this.#follower = follower
      if (this.#budget !== undefined) follower.onBudget(this.#budget)
      if (this.#ended !== undefined) follower.onEnded(this.#ended)
    }
    return () => {
      this.#follower = null
    }
  }

  /** Call this when the peer has reached a limit or a goal. If that ends the run, the neighbours are informed. Never rejects. */
  async end(reason: string): Promise<void> {
    if (!this.endsWithRun) return
    this.#ended = reason
    const { network, trusted } = this.#context
    const neighbours = network.peers().filter(({ id }) => trusted.has(id))
    await Promise.allSettled(neighbours.map(({ id }) => this.#swap(id)))
  }

  get #follows(): boolean {
    const { run, observing } = this.#context
    return this.#until.kind === 'forever' && run.joined && !observing && run.manifest.program === undefined
  }

  get #nowMs(): number {
    return this.#trainedMs + (this.#trainedAtMs === null ? 0 : this.#context.clock.now() - this.#trainedAtMs)
  }

  #believes(peer: PeerId): boolean {
    return this.#context.trusted.may(peer, 'give', 'totals')
  }

  #encoded(): Uint8Array {
    const ofBudget = this.endsWithRun && { budget: this.#budget, ended: this.#ended }
    return encodeOverview({ seconds: this.seconds, alone: this.#gain.measuredAlone, continued: this.#continued, ...ofBudget })
  }

  async #swap(peer: PeerId): Promise<void> {
    const { network, run, signal } = this.#context
    const options = { maxResponseBytes: MAX_OVERVIEW_BYTES, timeoutMs: REQUEST_TIMEOUT_MS, signal }
    const theirs = await network.request(peer, overviewProtocol(run.id), this.#encoded(), options)
    if (this.#believes(peer)) this.#take(theirs)
  }

  #take(bytes: Uint8Array): void {
    const { seconds = null, alone = null, continued, budget, ended } = decodeOverview(bytes) ?? {}
    const { run, learner, onFailure } = this.#context
    if (seconds !== null) this.noteSeconds(seconds)
    if (alone !== null) this.#gain.heardAlone = Math.max(alone, this.#gain.heardAlone ?? 0)
    if (run.joined && continued !== undefined && continued.incarnation > (this.#continued?.incarnation ?? -1)) {
      this.#continued = continued
      learner.continueSchedules(continued.horizon).catch(onFailure)
    }
    if (budget === undefined || !run.joined) return
    if (budget.incarnation > (this.#budget?.incarnation ?? -1)) {
      this.#budget = budget
      this.#follower?.onBudget(budget)
    }
    if (ended === undefined || !this.#follows || budget.incarnation !== this.#budget?.incarnation) return
    this.#ended ??= ended
    this.#follower?.onEnded(ended)
  }
}
