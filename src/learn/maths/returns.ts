/**
 * Returns and advantages of a trajectory, as pure functions over [T, B] arrays (row t * B + b). Terminated steps carry a discount of 0 and
 * bootstrap from nothing; truncated steps keep their discount, bootstrap from the value of the final observation (`nextValues`), and cut
 * the trace: nothing of the next episode flows into them. A wrong length throws GrapevineError `shape`. Sums run in double precision;
 * results are stored as float32.
 */
import { workspace } from '../../engines/wasm/kernels/workspace.ts'
import { RAW_UNITS, type ValueUnits } from '../../envs/wrappers/values/units.ts'
import { requireLength } from '../../util/shapes.ts'

/** T consecutive steps of B environments. */
export interface Trajectory {
  /** T, the steps per environment. */
  readonly steps: number
  /** B, the number of environments. */
  readonly environments: number
  /** r_t [T, B] */
  readonly rewards: Float32Array
  /** [T, B]: gamma; 0 if step t terminated its episode; -gamma if the other player of a game moves next. */
  readonly discounts: Float32Array
  /** [T, B], 0 or 1 */
  readonly truncated: Uint8Array
  /** v_tm1 [T, B]: the value of the observation before step t. */
  readonly values: Float32Array
  /**
   * v_t [T, B]: the value of the observation after step t, or of the final observation if the step was truncated. Ignored if the discount
   * is 0.
   */
  readonly nextValues: Float32Array
}

export function requireTrajectory(trajectory: Trajectory): number {
  const size = trajectory.steps * trajectory.environments
  requireLength('rewards', trajectory.rewards, size)
  requireLength('discounts', trajectory.discounts, size)
  requireLength('truncated', trajectory.truncated, size)
  requireLength('values', trajectory.values, size)
  requireLength('nextValues', trajectory.nextValues, size)
  return size
}

/**
 * Writes generalised advantage estimates into `advantages` [T, B], and the value targets A + v_tm1 into `returns` [T, B]: delta_t = r_t +
 * d_t v_t - v_tm1; A_t = delta_t + d_t lambda A_{t+1}, where the sum stops after a truncated step. [Schulman et al. 2016, arXiv 1506.02438]
 *
 * The last argument undoes value normalisation: each value v is read as deviation * v + mean, and `centre` is subtracted from each reward.
 * So the results are in the rewards' units.
 */
export function generalisedAdvantages(
  trajectory: Trajectory,
  lambda: number,
  advantages: Float32Array,
  returns: Float32Array,
  { centre, mean, deviation }: ValueUnits = RAW_UNITS,
): void {
  const size = requireTrajectory(trajectory)
  requireLength('advantages', advantages, size)
  requireLength('returns', returns, size)
  const { environments, rewards, discounts, truncated, values, nextValues } = trajectory
  for (let column = 0; column < environments; column++) {
    let next = 0
    for (let i = size - environments + column; i >= 0; i -= environments) {
      const discount = discounts[i]!
      const v_tm1 = deviation * values[i]! + mean
      const r_t = rewards[i]! - centre
      const target = discount === 0 ? r_t : r_t + discount * (deviation * nextValues[i]! + mean)
      // An explicit test, because multiplying by 0 would let an infinite advantage of the next episode through as NaN.
      const trace = truncated[i] === 1 || discount === 0 ? 0 : discount * lambda * next
      next = target - v_tm1 + trace
      advantages[i] = next
      returns[i] = next + v_tm1
    }
  }
}

/**
 * Writes the discounts: gamma, or 0 for a terminated step. In a zero-sum game, rewards and values are those of the player to move. So the
 * discount is -gamma if the turn was `handedOver`, because what follows counts against the player who moved. All arrays have the same
 * length.
 */
export function discountsOf(terminated: Uint8Array, gamma: number, discounts: Float32Array, handedOver: Uint8Array | null = null): void {
  requireLength('discounts', discounts, terminated.length)
  if (handedOver !== null) requireLength('handedOver', handedOver, terminated.length)
  for (let i = 0; i < terminated.length; i++) discounts[i] = terminated[i] === 1 ? 0 : handedOver?.[i] === 1 ? -gamma : gamma
}

/** Scales `values` in place to mean 0 and standard deviation 1 (N - 1, as PyTorch; + 1e-8). Fewer than two values are left as they are. */
export function standardise(values: Float32Array): void {
  if (values.length < 2) return
  const space = workspace()
  const at = space.put(values)
  space.kernels.standardise(at, values.length)
  space.take(at, values)
}

/** 1 - Var(returns - values) / Var(returns): 1 is a perfect critic, 0 no better than a constant; NaN when the returns do not vary. */
export function explainedVariance(values: Float32Array, returns: Float32Array): number {
  requireLength('values', values, returns.length)
  const n = returns.length
  let returnSum = 0
  let errorSum = 0
  for (let i = 0; i < n; i++) {
    returnSum += returns[i]!
    errorSum += returns[i]! - values[i]!
  }
  let returnSquares = 0
  let errorSquares = 0
  for (let i = 0; i < n; i++) {
    const fromMean = returns[i]! - returnSum / n
    const unexplained = returns[i]! - values[i]! - errorSum / n
    returnSquares += fromMean * fromMean
    errorSquares += unexplained * unexplained
  }
  return returnSquares === 0 ? Number.NaN : 1 - errorSquares / returnSquares
}
