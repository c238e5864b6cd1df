/** The statistics of all benchmarks. Each is NaN for no values. */
import { quantile } from '../../../src/sim/compare/groups.ts'

export function median(values: readonly number[]): number {
  return quantile(values, 0.5)
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}

/** The mean of two or more values, and its standard error. */
export function meanWithError(values: readonly number[]): { readonly mean: number; readonly error: number } {
  const centre = mean(values)
  return { mean: centre, error: Math.sqrt(mean(values.map((value) => (value - centre) ** 2)) / (values.length - 1)) }
}
