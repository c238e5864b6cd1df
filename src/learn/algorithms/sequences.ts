/**
 * Recomputes the recurrent state of actors' rollouts in the learner. A rollout carries the state from its first step; all later states are
 * recomputed under the current parameters.
 */

import type { Arena, EngineNetwork, Memory } from '../../engines/engine.ts'
import type { Experience } from '../collect/experience.ts'

export class Sequences {
  readonly #network: EngineNetwork
  readonly #units: number
  readonly #begins: Uint8Array
  /** The recurrent state after each row [rows, units]. */
  readonly #states: Float32Array

  /** Returns null if the network is not recurrent. `rows` is the size of a rollout. */
  static of(network: EngineNetwork, rows: number): Sequences | null {
    const { memory } = network.spec
    return memory === undefined ? null : new Sequences(network, memory, rows)
  }

  private constructor(network: EngineNetwork, units: number, rows: number) {
    this.#network = network
    this.#units = units
    this.#begins = new Uint8Array(rows)
    this.#states = new Float32Array(rows * units)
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
    this.#network.forward(parameters, observations, truncated.length, { ...this.whole(experience), every: this.#states })
    const rows = [...truncated.keys()].filter((row) => truncated[row] === 1)
    const finals = new Float32Array(rows.length * units)
    for (const [i, row] of rows.entries()) finals.set(this.#states.subarray(row * units, (row + 1) * units), i * units)
    return { last: { states: this.#states.subarray((truncated.length - shape.environments) * units) }, finals: { states: finals } }
  }
}
