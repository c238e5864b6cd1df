/** Chooses the target return by which the runs of a comparison are timed, and describes how it relates to the baselines. */
import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import { mean } from '../../observe/format.ts'
import type { Baselines } from './baselines.ts'
import { type CellResult, measureOf } from './cell.ts'
import { mostHeld } from './sustained.ts'

export interface Goal {
  readonly value: number
  /**
   * How the goal was chosen:
   * - `solved`: it is the user's threshold, or the environment's.
   * - `fewest`: it is the highest return that all runs with the fewest peers sustained.
   * - `some`: it is a return that only some runs sustained, because others never beat the baselines.
   * - `none`: no run was clearly above the baselines.
   */
  readonly kind: 'solved' | 'fewest' | 'some' | 'none'
}

/**
 * Chooses the goal. It is the threshold `solved`, unless that is null or some run with the fewest peers never sustains it. Then it is the
 * highest return that all those runs sustained at some point. Runs that stayed at or below `bar`, the level of the baselines, are ignored.
 * If all runs with the fewest peers stayed there, the other runs take their place. A threshold that is not above `bar` is used only if the
 * user gave it (`isGiven`).
 */
export function goalOf(results: readonly CellResult[], solved: number | null, bar = Number.NEGATIVE_INFINITY, isGiven = false): Goal {
  if (solved !== null && isGiven && solved <= bar) return { value: solved, kind: 'solved' }
  const fewest = Math.min(...results.map(({ cell }) => cell.nodes))
  const heldBy = (runs: readonly CellResult[]): number[] => runs.map(({ curve }) => mostHeld(curve))
  const ofFewest = heldBy(results.filter(({ cell }) => cell.nodes === fewest))
  const above = [ofFewest, heldBy(results)].map((held) => held.filter((value) => value > bar)).find(({ length }) => length > 0)
  if (above === undefined) return { value: bar, kind: 'none' }
  const value = Math.min(...above)
  if (solved !== null && solved > bar && solved <= value) return { value: solved, kind: 'solved' }
  return { value, kind: ofFewest.every((held) => held > bar) ? 'fewest' : 'some' }
}

const WHY: Readonly<Record<Goal['kind'], string>> = {
  solved: '',
  fewest: ', which every run of the fewest peers reached',
  some: ', which not every run of the fewest peers reached',
  none: ', which no run reached',
}

/** The lines above the table. `baselines` is null if they could not be played. */
export function goalLines(results: readonly CellResult[], { value, kind }: Goal, baselines: Baselines | null): string[] {
  const measure = measureOf(results)
  const lines = [
    `Thousand environment steps per peer to reach and sustain a mean ${measure} of ${mean(value)}${WHY[kind]}: medians`,
    actionsLine(results),
  ]
  if (baselines === null) return lines
  const { random, constant, bar } = baselines
  lines.push(`Random actions score ${mean(random)}${constant === null ? '' : `, and the best constant action ${mean(constant)}`}.`)
  if (kind === 'none')
    lines.push(
      'Nothing was learned that is clearly better than that, so there is no race. Unless a constant action is best here, give more steps with --until.',
    )
  else if (value <= bar)
    lines.push('The given --threshold is not clearly above that, so reaching it does not show that anything was learned.')
  return lines
}

function actionsLine(results: readonly CellResult[]): string {
  const algorithms = [...new Set(results.map(({ cell }) => cell.algo))]
  // An algorithm with a replay buffer samples only to explore, so its policy is always evaluated greedily.
  const greedy = algorithms.filter((id) => 'replayCapacity' in algorithmNamed(id).hyperparameters)
  if (results[0]!.cell.greedy || greedy.length === algorithms.length) return 'The policies are evaluated with greedy actions.'
  const except = greedy.length === 0 ? '' : `, except those of ${greedy.join(' and ')}`
  return `The policies are evaluated with sampled actions${except}; --deterministic takes greedy ones.`
}
