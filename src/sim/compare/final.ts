/**
 * Compares the final policies of swarms with those of one peer. Runs with the same seed play the same episodes, so each seed gives one
 * paired difference. Each seed has its own episodes, so the spread over seeds includes the noise of both training and evaluation.
 */
import { meanOf } from '../../util/numbers.ts'
import type { Group } from './groups.ts'

export interface Estimate {
  readonly mean: number
  /** The standard error, which is NaN for a single value. */
  readonly error: number
}

/** The 97.5 % quantiles of Student's t for 1 to 5 degrees of freedom. */
const STUDENT = [12.706, 4.303, 3.182, 2.776, 2.571]

/** The 97.5 % quantile of Student's t. Beyond the table, it uses the first terms of a series. [Abramowitz and Stegun 1964, 26.7.5] */
export function studentQuantile(freedom: number): number {
  return STUDENT[freedom - 1] ?? 1.96 + 2.372 / freedom + 2.823 / (freedom * freedom)
}

export function estimateOf(values: readonly number[]): Estimate {
  const mean = meanOf(values)
  return { mean, error: Math.sqrt(meanOf(values.map((value) => (value - mean) * (value - mean))) / (values.length - 1)) }
}

/**
 * How much higher the final policies of `swarm` score than those of `alone`, and whether the 95 % confidence interval of that lead excludes
 * 0. Null if no seed has both final policies.
 */
export function leadOf(swarm: Group, alone: Group): (Estimate & { readonly seeds: number; readonly isClear: boolean }) | null {
  const differences = swarm.results.flatMap(({ cell, finalPolicy }) => {
    const other = alone.results.find((result) => result.cell.seed === cell.seed)?.finalPolicy
    return finalPolicy === undefined || other === undefined ? [] : finalPolicy - other
  })
  const seeds = differences.length
  if (seeds === 0) return null
  const lead = estimateOf(differences)
  return { ...lead, seeds, isClear: Math.abs(lead.mean) > studentQuantile(seeds - 1) * lead.error }
}
