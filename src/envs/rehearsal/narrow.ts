/**
 * Finds the observation parts with a signal so narrow that a network hardly notices it without a normaliser, such as a price of
 * 0.6 ± 0.002. Flags, constants, and counters that random actions have moved only a little are no such signals.
 */
import { pow } from '../../util/maths.ts'
import type { Level, Levels } from './levels.ts'

export interface NarrowPart {
  readonly part: number
  /** Whether all values of the part together are that narrow, and not only those of one input. */
  readonly isWhole: boolean
}

/** A signal is narrow if its values are closer together than this. */
const NARROW_SPREAD = 0.05

/** The highest accepted chance that an input which fills 0 to 1 gave such close values. */
const MOST_CHANCE = 0.01

/** Values that differ by less than this share of their size differ by float32's rounding alone. */
const ROUNDING = 5e-7

/** The moves of a counter differ by less than this factor. */
const EQUAL_MOVES = 1.05

export function narrowParts({ inputs, episodeSteps }: Levels): NarrowPart[] {
  return [...Map.groupBy(inputs, ({ part }) => part)].flatMap(([part, own]) => {
    if (!own.some((input) => isNarrow(input) && !countsFurther(input, episodeSteps))) return []
    const low = own.reduce((least, input) => Math.min(least, input.low), Number.POSITIVE_INFINITY)
    return { part, isWhole: own.every(({ high }) => high - low < NARROW_SPREAD) }
  })
}

/** Whether further episodes should show how an input varies: it looks narrow, or constant without being a flag. */
export function isUndecided({ low, high }: Level): boolean {
  return high - low < NARROW_SPREAD && low >= 0 && high <= 1 && (high > low || !Number.isInteger(low))
}

function isNarrow({ low, high, changes }: Level): boolean {
  const spread = high - low
  return spread < NARROW_SPREAD && spread > ROUNDING * Math.abs(high) && (changes + 1) * pow(spread, changes) < MOST_CHANCE
}

/**
 * Whether the input is a counter, a clock or a cell's position that could become wide within an episode. Such observations repeat exactly,
 * which PPO's novelty bonus needs, and a normaliser would end that.
 */
function countsFurther({ low, high, moves, leastMove, mostMove, beginsAlike }: Level, episodeSteps: number): boolean {
  const isSwitch = moves > 2 && high - low < EQUAL_MOVES * mostMove
  const isCounter = beginsAlike && moves > 0 && mostMove < EQUAL_MOVES * leastMove && !isSwitch
  return isCounter && mostMove * episodeSteps >= NARROW_SPREAD
}
