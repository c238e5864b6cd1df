/**
 * Tracks the environment steps of the other trusted peers, by peer id so that none counts twice. For each peer it keeps the highest count
 * from heartbeats, from the data folder, or from a trusted neighbour. A peer that resumes after a crash learns from its neighbours how many
 * of its own steps its checkpoint lacks.
 */

import type { OthersSteps } from '../../ports/learner.ts'
import type { PeerId } from '../../ports/network.ts'
import { decodeSteps, encodeSteps, type StepsByPeer } from '../../store/steps.ts'
import { stepsProtocol } from '../../wire/protocol.ts'
import type { Author } from './authors.ts'
import type { PeerContext } from './context.ts'
import { MAX_AUTHORS, REQUEST_TIMEOUT_MS } from './limits.ts'
import { pollNeighbours, repeat } from './polling.ts'

/** The longest answer in bytes: a peer's id and count take at most 72. */
const MAX_STEPS_BYTES = 80 * MAX_AUTHORS

export class SwarmSteps {
  readonly #context: PeerContext
  /** This peer's own step count when this process started, which is its checkpoint's count after a resume. */
  readonly #firstSteps: number
  readonly #countsGuests: boolean
  readonly #byPeer = new Map<PeerId, number>()

  constructor(context: PeerContext, stored: StepsByPeer = {}, countsGuests = false) {
    this.#context = context
    this.#countsGuests = countsGuests
    this.#firstSteps = context.learner.progress().steps
    for (const [id, steps] of Object.entries(stored)) this.#note(id, steps)
  }

  byPeer(): StepsByPeer {
    for (const { id, steps } of this.#heard()) if (this.#countsGuests || this.#context.trusted.has(id)) this.#note(id, steps)
    return Object.fromEntries(this.#byPeer)
  }

  /** The steps of all trusted peers, including this one's. */
  total(): number {
    return this.#context.learner.progress().steps + this.#others().sum
  }

  serve(): void {
    this.#context.network.serve(stepsProtocol(this.#context.run.id), 1, async () => encodeSteps(this.byPeer()))
  }

  /** Asks trusted neighbours for their counts until the peer stops. Peers up to version 0.4.0 do not answer. */
  exchange(): Promise<void> {
    const { network, run, trusted, signal, learner, learned } = this.#context
    const [protocol, options] = [stepsProtocol(run.id), { maxResponseBytes: MAX_STEPS_BYTES, timeoutMs: REQUEST_TIMEOUT_MS, signal }]
    const ask = async (peer: PeerId) => {
      const theirs = decodeSteps(await network.request(peer, protocol, Uint8Array.of(0), options))
      for (const [id, steps] of Object.entries(theirs)) this.#note(id, steps)
      // If a neighbour remembers more of this peer's steps than this peer does, those beyond the checkpoint were lost in a crash.
      const credited = theirs[network.id] ?? 0
      if (credited > learner.progress().steps + learned.lostSteps) learned.lostSteps = credited - this.#firstSteps
    }
    const isBelieved = (peer: PeerId) => trusted.may(peer, 'give', 'totals')
    return pollNeighbours(this.#context, isBelieved, ask)
  }

  /** Keeps passing the other peers' step counts to the learner, until the peer stops. */
  run(): Promise<void> {
    return repeat(this.#context, async () => {
      const others = this.#others()
      if (others.sum + others.lead > 0) await this.#context.learner.setOthersSteps(others)
    })
  }

  #note(id: PeerId, steps: number): void {
    const { network, authors } = this.#context
    if (id === network.id || authors.get(id)?.state === 'banned' || (!this.#byPeer.has(id) && this.#byPeer.size >= MAX_AUTHORS)) return
    this.#byPeer.set(id, Math.max(steps, this.#byPeer.get(id) ?? 0))
  }

  /**
   * `sum` is the other trusted peers' steps plus this peer's lost ones. `lead` is the most advanced other peer's count, to which a peer
   * that joined the run advances its hyperparameter schedules.
   */
  #others(): OthersSteps {
    const { run, trusted, learned } = this.#context
    const counted = Object.values(this.byPeer())
    // A peer that cannot trust any other has to rely on untrusted peers' step counts to know how far the run is.
    const followed = trusted.scope === 'none' ? this.#heard().map(({ steps }) => steps) : counted
    return { sum: counted.reduce((sum, steps) => sum + steps, learned.lostSteps), lead: run.joined ? Math.max(0, ...followed) : 0 }
  }

  /** The records of the peers that have sent a heartbeat (`beacon`) and are not banned. */
  #heard(): readonly Author[] {
    return this.#context.authors.values().filter(({ state, beacon }) => beacon !== null && state !== 'banned')
  }
}
