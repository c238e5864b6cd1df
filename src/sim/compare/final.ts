/**
 * Compares the final policies of swarms with those of one peer. Runs with the same seed play the same episodes, so each seed gives one
 * paired difference. Each seed has its own episodes, so the spread over seeds includes the noise of both training and evaluation.
 */
import { meanOf } from '../../util/numbers.ts'
import { studentQuantile } from '../../util/statistics.ts'
import type { Group } from './groups.ts'

export interface Estimate {
  readonly mean: number
  /** The standard error, which is NaN for a single value. */
  readonly error: number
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
