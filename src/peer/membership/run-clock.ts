/**
 * The time of a run whose schedules end after `horizonSeconds`. It passes while any peer that learns is up, and stands while none is.
 * A peer goes on from the time in its checkpoint, and takes over a later one from the trusted peers that it is connected to, so a new or restarted
 * peer is as far as the others. A peer that can trust nobody believes only the one whose weights it copied. No wall clock is read.
 */
import type { PeerId } from '../../ports/network.ts'
import { GrapevineError } from '../../util/errors.ts'
import { Reader, Writer } from '../../wire/binary.ts'
import { runTimeProtocol } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import { REQUEST_TIMEOUT_MS } from './limits.ts'

/** Between two reports to the learner, and two looks for peers to ask: a thousandth of a run of four minutes. */
const LOOK_PERIOD_MS = 250
/** Until a peer is asked again. Clocks come apart only where a machine has slept. */
const ASK_PERIOD_MS = 30_000
/** The same after a request failed: the peer may not have finished starting. */
const RETRY_MS = 3_000
const TIME_BYTES = 8
const REQUEST = Uint8Array.of(0)

export class RunClock {
  readonly #context: PeerContext
  /** When each connected peer is asked next. */
  readonly #dueAtMs = new Map<PeerId, number>()
  #source: PeerId | undefined
  #knownMs: number
  /** When the run's time was `#knownMs`, by the peer's clock; null: it does not pass here, before the start or in an observer. */
  #knownAtMs: number | null = null

  constructor(context: PeerContext) {
    this.#context = context
    this.#knownMs = context.run.resumedAtMs ?? 0
  }

  get elapsedMs(): number {
    return this.#knownMs + (this.#knownAtMs === null ? 0 : this.#context.clock.now() - this.#knownAtMs)
  }

  /** Resolves once the learner knows the time. `source`: the peer whose weights were copied; it was trusted with those, or the user chose it. */
  async start(source: PeerId | undefined): Promise<void> {
    const { network, run, clock, observing, learner } = this.#context
    this.#source = source
    if (!observing) this.#knownAtMs = clock.now()
    network.serve(runTimeProtocol(run.id), REQUEST.length, async () => {
      const writer = new Writer(TIME_BYTES)
      writer.u53(Math.round(this.elapsedMs))
      return writer.bytes
    })
    if (source !== undefined) await this.#ask(source)
    await learner.setRunTime(this.elapsedMs)
  }

  /** Keeps the time up to date, also the learner's, until the peer stops. */
  async run(): Promise<void> {
    const { learner } = this.#context
    // Two loops, because a learner answers only between two updates, which may be minutes apart.
    await Promise.all([this.#repeat(() => this.#askDue()), this.#repeat(() => learner.setRunTime(this.elapsedMs))])
  }

  async #repeat(work: () => Promise<void> | void): Promise<void> {
    const { clock, signal } = this.#context
    while (!signal.aborted) {
      await work()
      await clock.sleep(LOOK_PERIOD_MS, signal).catch(() => undefined)
    }
  }

  #askDue(): void {
    const { network, clock } = this.#context
    const connected = network.peers().map(({ id }) => id)
    for (const id of this.#dueAtMs.keys()) if (!connected.includes(id)) this.#dueAtMs.delete(id)
    for (const id of connected) if (this.#believes(id) && (this.#dueAtMs.get(id) ?? 0) <= clock.now()) void this.#ask(id)
  }

  #believes(peer: PeerId): boolean {
    const { trusted } = this.#context
    return trusted.may(peer, 'give', 'time') || (trusted.scope === 'none' && peer === this.#source)
  }

  /** Never rejects. Peers up to version 0.3.0 do not answer. */
  async #ask(peer: PeerId): Promise<void> {
    const { network, run, clock, signal } = this.#context
    this.#dueAtMs.set(peer, clock.now() + ASK_PERIOD_MS)
    try {
      const options = { maxResponseBytes: TIME_BYTES, timeoutMs: REQUEST_TIMEOUT_MS, signal }
      const answer = await network.request(peer, runTimeProtocol(run.id), REQUEST, options)
      const theirsMs = new Reader(
        answer,
        (problem) => new GrapevineError('bad_message', 'peer', `A peer's time was refused: ${problem}.`),
      ).u53()
      this.#knownMs += Math.max(0, theirsMs - this.elapsedMs)
    } catch {
      this.#dueAtMs.set(peer, clock.now() + RETRY_MS)
    }
  }
}
