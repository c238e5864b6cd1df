/** Lets SAC learn in the units of the useful range of its actions (networks/useful-range.ts), while its actions stay in [-1, 1]. */
import type { EngineNetwork } from '../../../engines/engine.ts'
import type { NetworkSpec } from '../../../ports/model.ts'
import { log } from '../../../util/maths.ts'
import { forMeanWeights } from '../../networks/useful-range.ts'

export class RangeUnits {
  /** What a log-density gains when it is measured in these units. */
  readonly logDensity: number
  readonly #range: NonNullable<NetworkSpec['usefulRange']>

  /** Adam's steps have the same size whatever the gradient's scale, so this shortens those of the network's output layer `mean`. */
  constructor(network: EngineNetwork, range: NonNullable<NetworkSpec['usefulRange']>) {
    this.#range = range
    this.logDensity = range.reduce((sum, { radius }) => sum + log(radius), 0)
    const [canonical, packed] = [new Float32Array(network.parameterCount), network.allocate()]
    forMeanWeights(network.spec, (index, slope) => {
      canonical[index] = slope
    })
    network.write(packed, canonical)
    const { data } = packed
    network.rateRanges = Array.from(
      data.keys().filter((at) => data[at]! > 0),
      (from) => ({ from, to: from + 1, factor: data[from]! }),
    )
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
}
