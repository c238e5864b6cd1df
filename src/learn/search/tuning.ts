/** Pure functions that choose a search candidate's initial and next values, and turn them into hyperparameters. */
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { SearchSpace, SearchValues } from '../../ports/search-space.ts'
import type { SeededRandom } from '../../util/random.ts'
import { scaledFinals } from '../algorithms/finals.ts'
import { END_PLACES, PERTURBATIONS, RATE_PLACE_WIDTH, RATE_PLACES } from './limits.ts'
import { drawValues, perturbValues } from './space.ts'

type Hyperparameters = Readonly<Record<string, HyperValue>>

/**
 * The run's complete `hyperparameters` with a candidate's `values` applied. A schedule's final value keeps its ratio to the initial one,
 * unless it is searched itself.
 */
export function tuned(algorithm: string, hyperparameters: Hyperparameters, values: SearchValues): Hyperparameters {
  return { ...hyperparameters, ...values, ...scaledFinals(algorithm, hyperparameters, values) }
}

/** `count` draws that cover every range: each falls into a different one of the range's `count` equal parts (a Latin hypercube). */
export function spreadValues(space: SearchSpace, count: number, random: SeededRandom): SearchValues[] {
  const shifts = Object.keys(space).map(() => random.below(count))
  return Array.from({ length: count }, (_, i) => {
    let range = 0
    return drawValues(space, { uniform: () => (((i + shifts[range++]!) % count) + random.uniform()) / count })
  })
}

/**
 * The `drawn` values, with the learning rate redrawn at position `place` of RATE_PLACES. They are unchanged if `place` is beyond that list,
 * or the rate is not searched. If the rate is at an end of its range, the other values are the user's (`given`). Such a candidate tests
 * whether the user's rate is far off, and unlucky draws of the other values would spoil that test.
 */
export function placed(space: SearchSpace, given: SearchValues, drawn: SearchValues, place: number, random: SeededRandom): SearchValues {
  const [{ learningRate }, share] = [space, RATE_PLACES[place]]
  if (learningRate === undefined || share === undefined) return drawn
  const values = place < END_PLACES ? given : drawn
  return { ...values, ...drawValues({ learningRate }, { uniform: () => share + RATE_PLACE_WIDTH * random.uniform() }) }
}

/** A perturbation of the `winner`'s values that tends to continue in the direction from the `loser`'s values to the winner's. */
export function nextValues(space: SearchSpace, winner: SearchValues, loser: SearchValues, random: SeededRandom): SearchValues {
  const onwards = (values: SearchValues) =>
    Object.keys(space).reduce((sum, name) => sum + Math.sign(values[name]! - winner[name]!) * Math.sign(winner[name]! - loser[name]!), 0)
  return Array.from({ length: PERTURBATIONS }, () => perturbValues(space, winner, random)).reduce((best, values) =>
    onwards(values) > onwards(best) ? values : best,
  )
}
