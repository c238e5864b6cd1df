/** A heated room whose steps block for 20 ms each, like a call of an outside simulator. An episode is a day of 24 steps. */
import { appendFileSync } from 'node:fs'

const STEP_MS = 20

/** If this variable names a file, each step appends one byte to it. */
export const COUNT_VARIABLE = 'HEATING_STEPS'

export class Heating {
  readonly observationSpace = { kind: 'box', shape: [2], low: -5, high: 5 } as const
  readonly actionSpace = { kind: 'box', shape: [1], low: -1, high: 1 } as const
  #chance = 1
  #hour = 0
  #error = 0
  #loss = 0

  reset({ seed }: { readonly seed?: number } = {}): { observation: number[] } {
    this.#chance = seed ?? this.#chance
    this.#hour = 0
    this.#error = 2 * this.#draw() - 1
    this.#loss = 0.2 * this.#draw()
    return { observation: [this.#error, this.#loss] }
  }

  step([power]: Float32Array): { observation: number[]; reward: number; terminated: boolean; truncated: boolean } {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STEP_MS)
    const counter = process.env[COUNT_VARIABLE]
    if (counter !== undefined) appendFileSync(counter, '.')
    this.#error = Math.max(-5, Math.min(5, this.#error + 0.3 * power! - this.#loss))
    return { observation: [this.#error, this.#loss], reward: -Math.abs(this.#error), terminated: false, truncated: ++this.#hour >= 24 }
  }

  #draw(): number {
    this.#chance = (((this.#chance % 65_537) * 75 + 74) % 65_537) + 1
    return this.#chance / 65_538
  }
}
