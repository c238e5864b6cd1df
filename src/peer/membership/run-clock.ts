/**
 * Keeps the elapsed time of a run whose hyperparameter schedules end after a set duration (`horizonSeconds`). That time passes while at
 * least one training peer is up, and stands still otherwise. A peer resumes from the time in its checkpoint, and adopts any later time that
 * a connected trusted peer reports, so a new or restarted peer catches up with the others. A peer that cannot trust any other accepts the
 * time only from the peer whose weights it copied. No wall clock is read.
 */
import type { PeerId } from '../../ports/network.ts'
import { GrapevineError } from '../../util/errors.ts'
import { Reader, Writer } from '../../wire/binary.ts'
import { runTimeProtocol } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import { REQUEST_TIMEOUT_MS } from './limits.ts'
import { pollNeighbours, repeat } from './polling.ts'

const TIME_BYTES = 8
const REQUEST = Uint8Array.of(0)

export class RunClock {
  readonly #context: PeerContext
  #source: PeerId | undefined
  #knownMs: number
  /**
   * This peer's clock reading when the run's time was `#knownMs`. Null while the time does not advance on this peer: before `start`, and
   * always in an observer (a peer that does not train).
   */
  #knownAtMs: number | null = null

  constructor(context: PeerContext) {
    this.#context = context
    this.#knownMs = context.run.resumedAtMs ?? 0
  }

  get elapsedMs(): number {
    return this.#knownMs + (this.#knownAtMs === null ? 0 : this.#context.clock.now() - this.#knownAtMs)
  }

  /**
   * Resolves once the learner knows the time. `source` is the peer whose weights this one copied. Its time is accepted, because it was
   * either trusted to supply the weights or chosen by the user.
   */
  async start(source: PeerId | undefined): Promise<void> {
    const { network, run, clock, observing, learner } = this.#context
    this.#source = source
    if (!observing) this.#knownAtMs = clock.now()
    network.serve(runTimeProtocol(run.id), REQUEST.length, async () => {
      const writer = new Writer(TIME_BYTES)
      writer.u53(Math.round(this.elapsedMs))
      return writer.bytes
    })
    if (source !== undefined) await this.#ask(source).catch(() => undefined)
    await learner.setRunTime(this.elapsedMs)
  }

  /** Keeps asking other peers for the time, and reporting it to the learner, until this peer stops. */
  async run(): Promise<void> {
    const { learner } = this.#context
    // The loops are separate so that asking peers never waits for the learner, which answers only between updates. Those may be minutes
    // apart.
    const asking = pollNeighbours(this.#context, this.#believes.bind(this), this.#ask.bind(this))
    await Promise.all([asking, repeat(this.#context, () => learner.setRunTime(this.elapsedMs))])
  }

  #believes(peer: PeerId): boolean {
    const { trusted } = this.#context
    return trusted.may(peer, 'give', 'time') || (trusted.scope === 'none' && peer === this.#source)
  }

  /** Asks `peer` for the run's time, and adopts it if it is later than ours. */
  async #ask(peer: PeerId): Promise<void> {
    const { network, run, signal } = this.#context
    const options = { maxResponseBytes: TIME_BYTES, timeoutMs: REQUEST_TIMEOUT_MS, signal }
    const answer = await network.request(peer, runTimeProtocol(run.id), REQUEST, options)
    const theirsMs = new Reader(
      answer,
      (problem) => new GrapevineError('bad_message', 'peer', `A peer's time was refused: ${problem}.`),
    ).u53()
    this.#knownMs += Math.max(0, theirsMs - this.elapsedMs)
  }
}
