/**
 * The running statistics of the wrapper normaliseValues, and the scale and offset of a critic's outputs (its units, see units.ts)
 * that follow from them.
 */
import { RunningMoments } from '../moments.ts'
import { sampleSize } from './steps-left.ts'
import { isCentred, RETURN, STEP, type ValueOptions, type ValueUnits, valueUnits } from './units.ts'

/** The learner's interface to the wrapper's statistics. */
export class ValueNormaliser {
  readonly moments: readonly [steps: RunningMoments, returns: RunningMoments, horizon: RunningMoments]
  options: ValueOptions

  /** `width` is the number of elements in an observation. */
  constructor(options: ValueOptions, shared: readonly RunningMoments[], width: number) {
    const sizes = [STEP.size, RETURN.size, sampleSize(width)]
    const [steps, returns, horizon] = sizes.map((size, i) => shared[i] ?? new RunningMoments(size))
    this.moments = [steps!, returns!, horizon!]
    this.options = options
  }

  units(): ValueUnits {
    return valueUnits(this.moments[0].all(), this.moments[1].all(), this.options)
  }

  /** Whether any peer has seen the lengths of episodes vary. */
  get lengthsVary(): boolean {
    return !isCentred(this.moments[0].all())
  }

  /** Whether any of all peers' recent steps terminated an episode. */
  get hasTerminated(): boolean {
    return this.moments[0].all().mean[STEP.terminated]! > 0
  }

  /**
   * Call this method after other peers' statistics were merged in by gossip. While all episodes have the same length, the mean reward is
   * subtracted from every reward ("centring", see units.ts). Value targets with and without centring differ by a large constant, and must
   * not be pooled. A peer that has stopped centring therefore drops the statistics of peers that still centre. A peer that learns from the
   * others that episode lengths vary shifts its value targets to the others' mean. Returns the amount of that shift.
   */
  matchCentring(wasCentred: boolean): number {
    const [steps, returns] = this.moments
    if (isCentred(steps.others()) === wasCentred || returns.others().count === 0) return 0
    if (!wasCentred) {
      for (const moments of [steps, returns]) moments.setOthers([])
      return 0
    }
    const amount = returns.others().mean[RETURN.value]! - returns.own().mean[RETURN.value]!
    this.shift(amount)
    // Fold the others' statistics into this peer's own, because the next merge replaces them and must not turn centring back on.
    steps.fade(steps.own().count)
    return amount
  }

  /** Adds `amount` to the mean of this peer's own value targets. */
  shift(amount: number): void {
    const own = this.moments[1].own()
    own.mean[RETURN.value]! += amount
    this.moments[1].setOwn(own)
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
