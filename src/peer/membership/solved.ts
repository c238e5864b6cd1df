/**
 * Decides when the run is solved: the mean return of the last 100 episodes reaches the threshold, either for one trusted peer or for all of
 * them pooled. Peers gossip their new returns. They also gossip the mean that solved the run, because each receives the returns in a
 * different order and might not see that mean itself. A success rate is judged in the same way, on a separate topic, with each episode's
 * `is_success` in place of its return.
 *
 * A message is a list of little-endian float64: the sender's incarnation (which rises at each restart), a sequence number, the mean that
 * solved the run (NaN while unsolved), and the returns.
 */
import { Episodes } from '../../learn/collect/episodes.ts'
import { EPISODE_WINDOW } from '../../learn/limits.ts'
import type { Progress } from '../../ports/learner.ts'
import type { PeerId, Verdict } from '../../ports/network.ts'
import { Gcra } from '../../util/gcra.ts'
import { Writer } from '../../wire/binary.ts'
import { returnsTopic } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import { HEARTBEAT_PERIOD_MS, HEARTBEAT_PERIOD_PER_PEER_MS, TOTAL_HEARTBEAT_RATE } from './limits.ts'
import { isNewer } from './remote-peers.ts'

const HEAD_BYTES = 24

type Score = 'returns' | 'successes'
type Listener = (solved: NonNullable<Progress['solved']>) => void

export class Solved {
  /** Whether the run was solved with other peers' episodes. */
  isPooled = false
  readonly #context: PeerContext
  readonly #score: Score
  readonly #threshold: number | null
  /**
   * Whether this peer pools its episodes with other peers'. False in an observer, and in runs whose replicas are meant to differ, where one
   * replica's returns say nothing about another's.
   */
  readonly #pools: boolean
  /** The last 100 episodes of this peer and the trusted others together. */
  readonly #window: Episodes
  readonly #listeners = new Set<Listener>()
  /** Limits the rate of messages that are only passed on. `take` returns 0 within the limit. */
  readonly #forwarded = new Gcra(TOTAL_HEARTBEAT_RATE)
  #solved: Progress['solved'] = null
  /** The mean with which another peer has reported the run as solved. */
  #othersMean: number | undefined
  /**
   * Whether any peer needs this peer's returns. A peer without a threshold starts to publish them only once another peer publishes its own.
   */
  #isWanted: boolean
  /** The episode count when this process started. A resumed peer must finish a new episode before its success rate can solve the run. */
  readonly #firstEpisodes: number
  #reported = 0
  #sequence = 0
  #dueAtMs = 0

  constructor(context: PeerContext, threshold: number | null = null, score: Score = 'returns') {
    this.#score = score
    const { search, averaging } = context.run.manifest
    this.#context = context
    this.#threshold = threshold
    this.#pools = !context.observing && search === undefined && averaging.strategy !== 'none'
    this.#window = new Episodes(0, threshold)
    this.#firstEpisodes = context.learner.progress().episodes
    this.#isWanted = threshold !== null
  }

  /** The returned function stops watching the learner. */
  watch(): () => void {
    const { network, run, learner, clock, onFailure } = this.#context
    network.subscribe(returnsTopic(run.id, this.#score), HEAD_BYTES + 8 * EPISODE_WINDOW, (publisher, bytes) =>
      this.#receive(publisher, bytes),
    )
    return learner.onProgress((progress) => {
      this.#judge(progress)
      if (clock.now() >= this.#dueAtMs && this.#isHeard) this.#report(progress).catch(onFailure)
    })
  }

  /** Calls `listener` when the run is solved, and again at every later progress report. The returned function unsubscribes. */
  on(listener: Listener): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  get isReached(): boolean {
    return this.#solved !== null
  }

  get #isHeard(): boolean {
    return this.#pools && this.#isWanted && this.#context.trusted.alive().length > 0
  }

  #judge(progress: Progress): void {
    const { steps } = progress
    if (this.#solved === null) {
      const returnMean = this.#window.solved?.returnMean ?? this.#othersMean
      const own = this.#ownVerdict(progress)
      this.#solved = own ?? (returnMean === undefined || steps === 0 ? null : { steps, returnMean })
      if (this.#solved === null) return
      this.isPooled = own === null
      if (this.#isHeard) this.#publish([]).catch(this.#context.onFailure)
    }
    for (const listener of this.#listeners) listener(this.#solved)
  }

  #ownVerdict({ solved, steps, episodes, successes }: Progress): Progress['solved'] {
    if (this.#score === 'returns') return solved
    const returnMean = (successes?.count ?? 0) / EPISODE_WINDOW
    const isFresh = episodes >= EPISODE_WINDOW && episodes > this.#firstEpisodes
    return isFresh && this.#threshold !== null && returnMean >= this.#threshold ? { steps, returnMean } : null
  }

  async #report({ recent }: Progress): Promise<void> {
    const { clock, remotes } = this.#context
    this.#dueAtMs = clock.now() + Math.max(HEARTBEAT_PERIOD_MS, HEARTBEAT_PERIOD_PER_PEER_MS * remotes.aliveCount)
    // `recent` is a ring buffer of the last episodes' scores, and `recorded` counts all that have entered it.
    const recorded = recent?.recorded ?? this.#reported
    // A lower count means that the learner has discarded its recent episodes, because its environment has changed.
    if (recorded < this.#reported) this.#window.clear()
    const length = Math.min(EPISODE_WINDOW, recorded < this.#reported ? recorded : recorded - this.#reported)
    const returns = Array.from({ length }, (_, i) => recent![this.#score]?.[(recorded - length + i) % EPISODE_WINDOW] ?? 0)
    this.#reported = recorded
    await this.#publish(returns)
    this.#count(returns)
  }

  async #publish(returns: readonly number[]): Promise<void> {
    const { network, run, incarnation } = this.#context
    const writer = new Writer(HEAD_BYTES + 8 * returns.length)
    for (const value of [incarnation, ++this.#sequence, this.#solved?.returnMean ?? Number.NaN, ...returns]) writer.f64(value)
    await network.publish(returnsTopic(run.id, this.#score), writer.bytes)
  }

  #receive(id: PeerId, bytes: Uint8Array): Verdict {
    const { remotes, trusted, clock } = this.#context
    if (bytes.length < HEAD_BYTES || bytes.length % 8 !== 0) return 'reject'
    const remote = remotes.get(id)
    // A message that this peer does not use is still forwarded, within a rate limit, because other peers may trust its sender.
    if (!this.#pools || !remote || !trusted.may(id, 'give', 'returns')) return this.#forwarded.take(clock.now()) > 0 ? 'ignore' : 'accept'
    const view = new DataView(bytes.buffer, bytes.byteOffset)
    const [incarnation = 0, sequence = 0, mean = 0, ...returns] = Array.from({ length: bytes.length / 8 }, (_, i) =>
      view.getFloat64(8 * i, true),
    )
    // The sender's record keeps the number of its last message for each kind of score.
    if (!isNewer({ incarnation, sequence }, remote[this.#score])) return 'ignore'
    remote[this.#score] = { incarnation, sequence }
    this.#isWanted = true
    if (this.#threshold !== null && Number.isFinite(mean) && mean >= this.#threshold && trusted.may(id, 'give', 'totals'))
      this.#othersMean = mean
    this.#count(returns)
    return 'accept'
  }

  #count(returns: readonly number[]): void {
    for (const each of returns) this.#window.recordFinished(each, 0)
    if (!this.#context.signal.aborted) this.#judge(this.#context.learner.progress())
  }
}
