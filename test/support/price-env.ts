/** A task of ten steps, each of which pays 1 for telling whether the price is above `level`. */

export class Plant {
  readings = [0]
}

export class Market {
  readonly observationSpace = { kind: 'box', shape: [1], low: 0, high: 1 } as const
  readonly actionSpace = { kind: 'discrete', n: 2 } as const
  readonly plant = new Plant()
  readonly level: number
  price = 0
  hours = 0

  constructor({ level = 0.5 } = {}) {
    this.level = level
  }

  reset({ seed = 0 }: { seed?: number } = {}) {
    this.hours = 0
    return { observation: this.draw(seed % 8) }
  }

  step(action: number) {
    const reward = Number(action === this.best())
    return { observation: this.draw(8 * this.price + 2.5), reward, terminated: ++this.hours === 10, truncated: false }
  }

  draw(eighths: number): number[] {
    this.price = this.plant.readings[0] = ((eighths % 8) + 0.5) / 8
    return [this.price]
  }

  best(): number {
    return Number(this.price > this.level)
  }
}
