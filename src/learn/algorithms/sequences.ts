/**
 * Recomputes the recurrent state of actors' rollouts in the learner. A rollout carries the state from its first step; all later states are
 * recomputed under the current parameters.
 */

import type { Arena, EngineNetwork, Memory } from '../../engines/engine.ts'
import type { Experience } from '../collect/experience.ts'
import { Remembered } from '../networks/memory.ts'

export class Sequences {
  readonly #network: EngineNetwork
  readonly #units: number
  readonly #begins: Uint8Array
  /** The recurrent state after each row [rows, units]. */
  readonly #after: Remembered

  /** Returns null if the network is not recurrent. `rows` is the size of a rollout. */
  static of(network: EngineNetwork, rows: number): Sequences | null {
    const { memory } = network.spec
    return memory === undefined ? null : new Sequences(network, memory, rows)
  }

  private constructor(network: EngineNetwork, units: number, rows: number) {
    this.#network = network
    this.#units = units
    this.#begins = new Uint8Array(rows)
    this.#after = Remembered.of(network, rows)!
  }

  /** The initial state and episode starts for a forward pass over the whole rollout. The next call overwrites the returned `begins`. */
  whole({ memory: states, terminated, truncated, shape }: Experience): Memory {
    for (let row = shape.environments; row < this.#begins.length; row++) {
      const before = row - shape.environments
      this.#begins[row] = terminated[before]! | truncated[before]!
    }
    return { states, begins: this.#begins }
  }

  /**
   * The recurrent states for bootstrapping: `last` for the observations after the rollout, and `finals` for the final observations of its
   * truncated episodes, in row order.
   */
  ends(parameters: Arena, experience: Experience): { readonly last: Memory; readonly finals: Memory } {
    const units = this.#units
    const { observations, truncated, shape } = experience
    this.#network.forward(parameters, observations, truncated.length, { ...this.whole(experience), every: this.#after.states })
    return {
      last: { states: this.#after.states.subarray((truncated.length - shape.environments) * units) },
      finals: this.#after.ahead(truncated),
    }
  }
}
