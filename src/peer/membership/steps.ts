/**
 * The environment steps of the other trusted peers, by id, so that none counts twice. A live peer's come from its heartbeats. A peer that
 * has left keeps the highest count that this peer has heard, stored, or been given by a trusted neighbour.
 */
import type { OthersSteps } from '../../ports/learner.ts'
import type { PeerId } from '../../ports/network.ts'
import { decodeSteps, encodeSteps, type StepsByPeer } from '../../store/steps.ts'
import { stepsProtocol } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import { MAX_AUTHORS, REQUEST_TIMEOUT_MS } from './limits.ts'
import { pollNeighbours, repeat } from './polling.ts'

/** The longest answer in bytes: a peer's id and count take at most 72. */
const MAX_STEPS_BYTES = 80 * MAX_AUTHORS

export class SwarmSteps {
  readonly #context: PeerContext
  readonly #byPeer = new Map<PeerId, number>()

  constructor(context: PeerContext, stored: StepsByPeer = {}) {
    this.#context = context
    for (const [id, steps] of Object.entries(stored)) this.#note(id, steps)
  }

  byPeer(): StepsByPeer {
    for (const { id, steps, isAlive } of this.#heard()) if (this.#context.trusted.has(id)) this.#note(id, steps, isAlive)
    return Object.fromEntries(this.#byPeer)
  }

  /** Exchanges the counts with trusted neighbours until the peer stops. Peers up to version 0.4.0 do not answer. */
  exchange(): Promise<void> {
    const { network, run, trusted, signal } = this.#context
    const [protocol, options] = [stepsProtocol(run.id), { maxResponseBytes: MAX_STEPS_BYTES, timeoutMs: REQUEST_TIMEOUT_MS, signal }]
    network.serve(protocol, 1, async () => encodeSteps(this.byPeer()))
    const ask = async (peer: PeerId) => {
      const theirs = decodeSteps(await network.request(peer, protocol, Uint8Array.of(0), options))
      for (const [id, steps] of Object.entries(theirs)) this.#note(id, steps)
    }
    return pollNeighbours(this.#context, (peer) => trusted.may(peer, 'give', 'totals'), ask)
  }

  /** Keeps passing the other peers' step counts to the learner, until the peer stops. */
  run(): Promise<void> {
    return repeat(this.#context, async () => {
      const others = this.#others()
      if (others.sum + others.lead > 0) await this.#context.learner.setOthersSteps(others)
    })
  }

  /** Only a count that `isCurrent` may be lower than the known one: its peer has lost steps in a crash. */
  #note(id: PeerId, steps: number, isCurrent = false): void {
    const { network, authors } = this.#context
    if (id === network.id || authors.get(id)?.state === 'banned' || (!this.#byPeer.has(id) && this.#byPeer.size >= MAX_AUTHORS)) return
    this.#byPeer.set(id, isCurrent ? steps : Math.max(steps, this.#byPeer.get(id) ?? 0))
  }

  #others(): OthersSteps {
    const { run, trusted } = this.#context
    const counted = Object.values(this.byPeer())
    // A peer that cannot trust any other has to rely on untrusted peers' step counts to know how far the run is.
    const followed = trusted.scope === 'none' ? this.#heard().map(({ steps }) => steps) : counted
    return { sum: counted.reduce((sum, steps) => sum + steps, 0), lead: run.joined ? Math.max(0, ...followed) : 0 }
  }

  #heard(): { readonly id: string; readonly steps: number; readonly isAlive: boolean }[] {
    return [...this.#context.authors.values()].flatMap(({ id, state, beacon }) =>
      beacon === null || state === 'banned' ? [] : [{ id, steps: beacon.steps, isAlive: state === 'alive' }],
    )
  }
}
