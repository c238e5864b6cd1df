/** The values that members begin with and go on with, and the hyperparameters that they make. Pure functions. */
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { SearchSpace, SearchValues } from '../../ports/search-space.ts'
import type { SeededRandom } from '../../util/random.ts'
import { scaledFinals } from '../algorithms/finals.ts'
import { END_PLACES, PERTURBATIONS, RATE_PLACE_WIDTH, RATE_PLACES } from './limits.ts'
import { drawValues, perturbValues } from './space.ts'

type Hyperparameters = Readonly<Record<string, HyperValue>>

/** The run's complete `hyperparameters` with a member's `values`. The end of a schedule keeps its ratio to the start, unless it is among them. */
export function tuned(algorithm: string, hyperparameters: Hyperparameters, values: SearchValues): Hyperparameters {
  return { ...hyperparameters, ...values, ...scaledFinals(algorithm, hyperparameters, values) }
}

/** `count` draws that cover every range: each has another of its `count` equal parts (a Latin hypercube). */
export function spreadValues(space: SearchSpace, count: number, random: SeededRandom): SearchValues[] {
  const shifts = Object.keys(space).map(() => random.below(count))
  return Array.from({ length: count }, (_, i) => {
    let range = 0
    return drawValues(space, { uniform: () => (((i + shifts[range++]!) % count) + random.uniform()) / count })
  })
}

/**
 * The `drawn` values with the learning rate of that place in RATE_PLACES; unchanged beyond them, and where the rate is not searched. At the ends of the
 * range the other values are the `given` ones: such a member wins only where the given rate is far off, and should not then lose by an unlucky draw.
 */
export function placed(space: SearchSpace, given: SearchValues, drawn: SearchValues, place: number, random: SeededRandom): SearchValues {
  const [{ learningRate }, share] = [space, RATE_PLACES[place]]
  if (learningRate === undefined || share === undefined) return drawn
  const values = place < END_PLACES ? given : drawn
  return { ...values, ...drawValues({ learningRate }, { uniform: () => share + RATE_PLACE_WIDTH * random.uniform() }) }
}

/** A perturbation of the `winner`'s values that tends to go on in the direction from the `loser`'s to them. */
export function nextValues(space: SearchSpace, winner: SearchValues, loser: SearchValues, random: SeededRandom): SearchValues {
  const onwards = (values: SearchValues) =>
    Object.keys(space).reduce((sum, name) => sum + Math.sign(values[name]! - winner[name]!) * Math.sign(winner[name]! - loser[name]!), 0)
  return Array.from({ length: PERTURBATIONS }, () => perturbValues(space, winner, random)).reduce((best, values) =>
    onwards(values) > onwards(best) ? values : best,
  )
}
