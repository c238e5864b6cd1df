/**
 * The units in which a critic learns, as pure functions of the statistics that the wrapper normaliseValues keeps:
 *
 *   return of (reward - centre) = deviation * critic's output + mean
 *
 * A constant may be taken from every reward only while no action changes the length of an episode, so `centre` is 0 once lengths have varied.
 * [Reward centring: Naik et al. 2024, arXiv 2405.09999]
 */
import type { Clock } from './clock.ts'
import type { Moments } from './moments.ts'

/** The elements of the three normalisers, in their order. `popArt` leaves the square out, and counts its value targets in place of returns. */
export const STEP = { reward: 0, lengthsVary: 1, terminated: 2, size: 3 } as const
export const RETURN = { value: 0, square: 1, size: 2 } as const
export const HORIZON = { length: 0, clockIndex: 1, clockStart: 2, clockTick: 3, size: 4 } as const

export type ValueStatistics = readonly [steps: Moments, returns: Moments, horizon: Moments]

export interface ValueOptions {
  readonly gamma: number
  /** Whether the learner counts its own value targets, and rescales the critic's last layer when their statistics change. */
  readonly popArt: boolean
}

export const VALUE_OPTIONS: ValueOptions = { gamma: 0.99, popArt: false }

export interface ValueUnits {
  readonly centre: number
  readonly mean: number
  /** 0 until returns have varied. */
  readonly deviation: number
}

/** The critic's outputs as they are. */
export const RAW_UNITS: ValueUnits = { centre: 0, mean: 0, deviation: 1 }

/** Deviations up to which rare large returns may reach. Their size is estimated from the fourth moment. [After SimbaV2, arXiv 2502.15280] */
const MOST_DEVIATIONS = 10

/** Share of the rewards' size below which a deviation is the rounding error of float32. */
const ROUNDING = 1e-7

export function valueUnits([steps, returns]: readonly [Moments, Moments, ...Moments[]], { gamma, popArt }: ValueOptions): ValueUnits {
  const lengthsVary = steps.mean[STEP.lengthsVary]! > 0
  const reward = steps.mean[STEP.reward]!
  const centre = lengthsVary ? 0 : reward
  const variance = returns.count === 0 ? 0 : returns.m2[RETURN.value]! / returns.count
  const least = ROUNDING * Math.abs(reward)
  if (popArt) return { centre, mean: returns.mean[RETURN.value]!, deviation: Math.max(least, Math.sqrt(variance)) }
  const square = returns.mean[RETURN.square]!
  const rare = square > 0 ? Math.sqrt(square + returns.m2[RETURN.square]! / returns.count / square) : 0
  const mean = lengthsVary ? constantValue(reward, gamma, steps.mean[STEP.terminated]!) : 0
  return { centre, mean, deviation: Math.max(least, Math.sqrt(variance), rare / MOST_DEVIATIONS) }
}

/** The value of the best critic that ignores its observation, where this share of all steps terminates. */
export function constantValue(reward: number, gamma: number, terminatedShare: number): number {
  const lost = 1 - gamma * (1 - terminatedShare)
  return lost > 0 ? reward / lost : 0
}

/** What `centre` adds to a value is `centre` times the discounted number of the steps that are left. */
export interface Horizon {
  readonly gamma: number
  /** Steps after which all episodes terminate; null: none terminates. */
  readonly length: number | null
  /** Null: the observation does not tell how many steps are left. */
  readonly clock: Clock | null
}

export function horizonOf([, , { count, mean }]: ValueStatistics, { gamma }: ValueOptions): Horizon {
  const index = Math.round(mean[HORIZON.clockIndex]!)
  const clock = { index, start: mean[HORIZON.clockStart]!, tick: mean[HORIZON.clockTick]! }
  return { gamma, length: count === 0 ? null : mean[HORIZON.length]!, clock: count === 0 || index < 0 ? null : clock }
}
