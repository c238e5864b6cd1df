/**
 * An actor's recurrent state: one row per environment, zero at the start of an episode.
 *
 *     const remembered = Remembered.of(network, rows)             // null if the network is not recurrent
 *     network.forward(parameters, observations, rows, remembered)
 *     remembered?.forget(terminated, truncated)                   // after the step
 */
import type { EngineNetwork, Memory } from '../../engines/engine.ts'

export class Remembered implements Memory {
  /** [rows, units] Each forward pass replaces these with the states for the next step. */
  readonly states: Float32Array
  readonly #units: number

  static of({ spec: { memory } }: Pick<EngineNetwork, 'spec'>, rows: number): Remembered | null {
    return memory === undefined ? null : new Remembered(memory, rows)
  }

  private constructor(units: number, rows: number) {
    this.#units = units
    this.states = new Float32Array(rows * units)
  }

  get after(): Float32Array {
    return this.states
  }

  /** Zeroes the state of all rows. */
  clear(): void {
    this.states.fill(0)
  }

  /** Zeroes the state of the rows whose episode ended. */
  forget(terminated: Uint8Array, truncated: Uint8Array): void {
    const units = this.#units
    for (let i = 0; i < terminated.length; i++) {
      if (terminated[i] === 1 || truncated[i] === 1) this.states.fill(0, i * units, (i + 1) * units)
    }
  }

  /** A packed copy of the flagged rows' states, for a forward pass that must not change the real state. */
  ahead(flags: Uint8Array): Memory {
    const units = this.#units
    const rows = [...flags.keys()].filter((row) => flags[row] === 1)
    const states = new Float32Array(rows.length * units)
    for (const [i, row] of rows.entries()) states.set(this.states.subarray(row * units, (row + 1) * units), i * units)
    return { states }
  }
}
