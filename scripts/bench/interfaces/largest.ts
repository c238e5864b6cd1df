/** The environment `Vector` of kinds.py in TypeScript. */

export const make = () => new Largest()

export class Largest {
  observationSpace = { kind: 'box', shape: [13], low: -1, high: 1 } as const
  actionSpace = { kind: 'discrete', n: 5 } as const
  #state = 1
  #steps = 0
  #values = new Float32Array(13)

  reset({ seed }: { seed?: number } = {}) {
    if (seed !== undefined) this.#state = 1 + ((seed * 7_919) % 2_147_483_646)
    this.#steps = 0
    return { observation: this.#draw() }
  }

  step(action: number) {
    const reward = Number(this.#values[action] === Math.max(...this.#values.subarray(0, 5)))
    return { observation: this.#draw(), reward, terminated: ++this.#steps === 50, truncated: false }
  }

  #draw(): Float32Array {
    this.#values = this.#values.map(() => {
      this.#state = (this.#state * 48_271) % 2_147_483_647
      return this.#state / 2 ** 30 - 1
    })
    return this.#values
  }
}
