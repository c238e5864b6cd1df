/** The environment steps of the other trusted peers, from their heartbeats. A peer that has left keeps its steps, also across a resume. */
import type { OthersSteps } from '../../ports/learner.ts'
import type { StepsByPeer } from '../../store/steps.ts'
import type { PeerContext } from './context.ts'
import { MAX_AUTHORS } from './limits.ts'

/** Milliseconds between two reads of the step counts, which is short compared with the heartbeat period. */
const LOOK_PERIOD_MS = 250

export class SwarmSteps {
  readonly #context: PeerContext
  readonly #byPeer: Map<string, number>

  constructor(context: PeerContext, stored: StepsByPeer = {}) {
    this.#context = context
    this.#byPeer = new Map(Object.entries(stored))
    // A peer that launches others with `--hosts` gives them all the same stored counts, so these can include the count of this peer.
    this.#byPeer.delete(context.network.id)
  }

  byPeer(): StepsByPeer {
    for (const { id, steps } of this.#heard())
      if (this.#context.trusted.has(id) && (this.#byPeer.has(id) || this.#byPeer.size < MAX_AUTHORS)) this.#byPeer.set(id, steps)
    return Object.fromEntries(this.#byPeer)
  }

  /** Keeps passing the other peers' step counts to the learner, until the peer stops. */
  async run(): Promise<void> {
    const { clock, learner, signal } = this.#context
    while (!signal.aborted) {
      const others = this.#others()
      if (others.sum + others.lead > 0) await learner.setOthersSteps(others)
      await clock.sleep(LOOK_PERIOD_MS, signal).catch(() => undefined)
    }
  }

  #others(): OthersSteps {
    const { run, trusted } = this.#context
    const counted = Object.values(this.byPeer())
    // A peer that cannot trust any other has to rely on untrusted peers' step counts to know how far the run is.
    const followed = trusted.scope === 'none' ? this.#heard().map(({ steps }) => steps) : counted
    return { sum: counted.reduce((sum, steps) => sum + steps, 0), lead: run.joined ? Math.max(0, ...followed) : 0 }
  }

  #heard(): { readonly id: string; readonly steps: number }[] {
    return [...this.#context.authors.values()].flatMap(({ id, state, beacon }) =>
      beacon === null || state === 'banned' ? [] : [{ id, steps: beacon.steps }],
    )
  }
}
