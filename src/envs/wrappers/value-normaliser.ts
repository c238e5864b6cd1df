/**
 * The running statistics of the wrapper normaliseValues, and the scale and offset of a critic's outputs (its units, see value-units.ts)
 * that follow from them.
 */
import { RunningMoments } from './moments.ts'
import { HORIZON, RETURN, STEP, type ValueOptions, type ValueUnits, valueUnits } from './value-units.ts'

export const VALUE_NORMALISER_SIZES = [STEP.size, RETURN.size, HORIZON.size] as const

/** The learner's interface to the wrapper's statistics. */
export class ValueNormaliser {
  readonly moments: readonly [steps: RunningMoments, returns: RunningMoments, horizon: RunningMoments]
  options: ValueOptions

  constructor(options: ValueOptions, shared: readonly RunningMoments[]) {
    const [steps, returns, horizon] = VALUE_NORMALISER_SIZES.map((size, i) => shared[i] ?? new RunningMoments(size))
    this.moments = [steps!, returns!, horizon!]
    this.options = options
  }

  units(): ValueUnits {
    return valueUnits(this.moments[0].all(), this.moments[1].all(), this.options)
  }

  /** Whether any peer has seen an episode terminate after fewer steps than another episode lasted. */
  get lengthsVary(): boolean {
    return this.moments[0].all().mean[STEP.lengthsVary]! > 0
  }

  /**
   * Converts the `rewards` of m-step transitions to the critic's units, in place. `discounts` holds gamma^m, or 0 if the episode
   * terminated. `steps` holds each transition's discounted step count, 1 + gamma + ... + gamma^(m - 1).
   */
  scale(rewards: Float32Array, discounts: Float32Array, steps: Float64Array): void {
    const { centre, mean, deviation } = this.units()
    const factor = deviation > 0 ? 1 / deviation : 0
    for (let i = 0; i < rewards.length; i++) rewards[i] = factor * (rewards[i]! - centre * steps[i]! - (1 - discounts[i]!) * mean)
  }
}
