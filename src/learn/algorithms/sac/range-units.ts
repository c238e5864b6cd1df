/** Lets SAC learn in the units of the useful range of its actions (networks/useful-range.ts), while its actions stay in [-1, 1]. */
import type { Arena, EngineNetwork } from '../../../engines/engine.ts'
import type { NetworkSpec } from '../../../ports/model.ts'
import { log } from '../../../util/maths.ts'
import { forMeanWeights } from '../../networks/useful-range.ts'

export class RangeUnits {
  /** What a log-density gains when it is measured in these units. */
  readonly logDensity: number
  readonly #range: NonNullable<NetworkSpec['usefulRange']>
  /** The indices, in an arena, of the weights whose steps are shortened, with each one's factor and its value before the step. */
  readonly #indices: readonly number[]
  readonly #factors: readonly number[]
  readonly #before: Float32Array

  constructor(network: EngineNetwork, range: NonNullable<NetworkSpec['usefulRange']>) {
    this.#range = range
    this.logDensity = range.reduce((sum, { radius }) => sum + log(radius), 0)
    const [canonical, packed] = [new Float32Array(network.parameterCount), network.allocate()]
    forMeanWeights(network.spec, (index, slope) => {
      canonical[index] = slope
    })
    network.write(packed, canonical)
    const { data } = packed
    this.#indices = [...data.keys()].filter((index) => data[index]! > 0)
    this.#factors = this.#indices.map((index) => data[index]!)
    this.#before = new Float32Array(this.#indices.length)
  }

  /** Converts `actions` [n, a] in place to the units in which the critics read them. */
  forCritics(actions: Float32Array): void {
    for (let i = 0; i < actions.length; i++) {
      const { centre, radius } = this.#range[i % this.#range.length]!
      actions[i] = (actions[i]! - centre) / radius
    }
  }

  /** Converts the critics' gradient [n, a] in place to that of the actions in [-1, 1]. */
  fromCritics(gradient: Float32Array): void {
    for (let i = 0; i < gradient.length; i++) gradient[i]! /= this.#range[i % this.#range.length]!.radius
  }

  beforeStep({ data }: Arena): void {
    for (let i = 0; i < this.#before.length; i++) this.#before[i] = data[this.#indices[i]!]!
  }

  /** Adam's steps have the same size whatever the gradient's scale, so those of the output layer `mean` are shortened afterwards. */
  afterStep({ data }: Arena): void {
    for (let i = 0; i < this.#before.length; i++) {
      const [index, before] = [this.#indices[i]!, this.#before[i]!]
      data[index] = before + this.#factors[i]! * (data[index]! - before)
    }
  }
}
