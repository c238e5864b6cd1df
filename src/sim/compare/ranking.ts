/**
 * Ranks settings by their mean score over seeds. Runs with the same seed play the same episodes, so each seed gives one paired difference.
 *
 * The first setting is the winner only if a paired t-test at 95 % confidence puts it above every other one. That needs no correction for
 * the number of settings: among equal settings, one beats all others less often than one of two beats the other. [Hung and Fithian 2019,
 * "Rank verification for exponential families"]
 */
import { studentQuantile } from '../../util/statistics.ts'
import { estimateOf } from './final.ts'
import { MOST_ADVISED_SEEDS } from './limits.ts'
import { MIN_INTERVAL_SEEDS } from './table.ts'

export interface Entrant {
  /** The scores of the runs that have finished, by seed. */
  readonly scores: ReadonlyMap<number, number>
  /** Whether some run has failed or has yet to finish. The scores may then be those of the luckier seeds. */
  readonly lacksRuns: boolean
}

export interface Estimated {
  readonly mean: number
  /** The 95 % confidence interval of `mean` over seeds, or null if they are too few. */
  readonly interval: readonly [number, number] | null
}

/** How far a setting is behind the first, on the seeds that both have finished. */
export interface Gap extends Estimated {
  /** Whether the interval lies above 0. */
  readonly isClear: boolean
  /** The seeds with which a gap of this size and spread would be clear. Null if it is clear, or if MOST_ADVISED_SEEDS would not do. */
  readonly seedsNeeded: number | null
}

export interface Standing<E> {
  readonly entrant: E
  /** Null if no run has finished. */
  readonly score: Estimated | null
  /** Null for the first setting, and for one that shares no finished seed with it. */
  readonly behind: Gap | null
}

/** The standings, best first, and whether the first is the winner. */
export function rank<E extends Entrant>(entrants: readonly E[]): { readonly standings: Standing<E>[]; readonly hasWinner: boolean } {
  const scored = entrants.map((entrant) => ({ entrant, score: estimated([...entrant.scores.values()]) }))
  const [unscored, finished] = [scored.filter(({ score }) => score === null), scored.filter(({ score }) => score !== null)]
  const sorted = [...finished.toSorted((a, b) => b.score!.mean - a.score!.mean), ...unscored]
  const standings = sorted.map((one, i) => ({ ...one, behind: i === 0 ? null : gapOf(sorted[0]!.entrant, one.entrant) }))
  const rivals = standings.slice(1, finished.length)
  const hasWinner = rivals.length > 0 && !sorted[0]!.entrant.lacksRuns && rivals.every(({ behind }) => behind?.isClear)
  return { standings, hasWinner }
}

export function estimated(values: readonly number[]): Estimated | null {
  if (values.length === 0) return null
  const { mean, error } = estimateOf(values)
  if (values.length < MIN_INTERVAL_SEEDS) return { mean, interval: null }
  const margin = studentQuantile(values.length - 1) * error
  return { mean, interval: [mean - margin, mean + margin] }
}

function gapOf(first: Entrant, other: Entrant): Gap | null {
  const differences = [...first.scores].flatMap(([seed, score]) => (other.scores.has(seed) ? score - other.scores.get(seed)! : []))
  const gap = estimated(differences)
  if (gap === null) return null
  const isClear = gap.interval !== null && gap.interval[0] > 0
  return { ...gap, isClear, seedsNeeded: isClear ? null : seedsNeeded(differences) }
}

function seedsNeeded(differences: readonly number[]): number | null {
  const { length } = differences
  if (length === 1) return MIN_INTERVAL_SEEDS
  const { mean, error } = estimateOf(differences)
  for (let seeds = length + 1; seeds <= MOST_ADVISED_SEEDS; seeds++)
    if (studentQuantile(seeds - 1) * error * Math.sqrt(length / seeds) < mean) return seeds
  return null
}
