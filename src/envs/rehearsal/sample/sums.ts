/**
 * The form of a run's sample that guests get. Observations and rewards can show the user's data, so a guest gets the seeds and actions, and
 * four sums in place of the values. These are pure functions.
 *
 * Each sum weighs its values with fixed pseudo-random numbers, so that values in another order give another sum. Values enter through
 * a signed logarithm, so that a large element does not hide a small one.
 */
import { log } from '../../../util/maths.ts'
import { seededRandom } from '../../../util/random.ts'
import { EARLY_FRAMES, LEAST_SUMMED, SUM_DIGITS, SUM_TOLERANCE } from './limits.ts'
import type { Frame, Play } from './play.ts'

export const SUMS = ['first observations', 'first rewards', 'observations', 'rewards'] as const

/** A sum is null if it would have so few terms that it told their values. */
export type Sums = Readonly<Record<(typeof SUMS)[number], number | null>>

/** Returns `play` with 0 for each value that repeats, and with the sums of those values. */
export function summed(play: Play): Play & { readonly sums: Sums } {
  const blank = (frame: Frame): Frame =>
    Object.fromEntries(Object.entries(frame).map(([field, values]) => [field, values.map((value) => (value === null ? null : 0))]))
  const shown = ({ sum, terms }: Total): number | null => (terms < LEAST_SUMMED ? null : Number(sum.toPrecision(SUM_DIGITS)))
  return {
    episodes: play.episodes.map(({ seed, actions, frames }) => ({ seed, actions, frames: frames.map(blank) })),
    pooled: play.pooled,
    sums: Object.fromEntries(SUMS.map((name) => [name, shown(totalOf(name, play, play)!)])) as Sums,
  }
}

/**
 * Compares `here`, a play of the seeds and actions of `sample`, with the sample's `sums`. Returns the sum that differs, 'same', or
 * 'unplayable' if no sum could be compared.
 */
export function differingSum(sample: Play, sums: Sums, here: Play): keyof Sums | 'same' | 'unplayable' {
  const agrees = (name: keyof Sums): boolean | null => {
    const [expected, total] = [sums[name], totalOf(name, sample, here)]
    if (expected === null || total === null) return null
    return Math.abs(total.sum - expected) <= SUM_TOLERANCE * Math.max(Math.sqrt(total.squares), Math.abs(expected))
  }
  const first = (['first observations', 'first rewards'] as const).find((name) => agrees(name) === false)
  if (first !== undefined) return first
  // Later observations may differ because a chaotic simulator amplifies rounding, so they only show whether later rewards can be compared.
  if (agrees('observations') === true && agrees('rewards') === false) return 'rewards'
  return SUMS.some((name) => agrees(name) === true) ? 'same' : 'unplayable'
}

interface Total {
  sum: number
  squares: number
  /** The number of terms that are not 0. */
  terms: number
}

/** Sums the values of `play` at the places where `sample` has one. Null if `play` lacks such a value. Images are left out, as renderers differ. */
function totalOf(name: keyof Sums, sample: Play, play: Play): Total | null {
  const images = sample.pooled.filter(({ isImage }) => isImage).map(({ field }) => field)
  const isSummed = (field: string) =>
    name.endsWith('rewards') ? field === 'reward' : field.startsWith('observation') && !images.includes(field)
  const random = seededRandom(0, 'sums')
  const total = { sum: 0, squares: 0, terms: 0 }
  for (const [episode, { frames }] of sample.episodes.entries())
    for (const [step, frame] of frames.slice(0, name.startsWith('first') ? EARLY_FRAMES : undefined).entries())
      for (const [field, places] of Object.entries(frame).filter(([own]) => isSummed(own)))
        for (const element of places.keys()) {
          if (places[element] === null) continue
          const value = play.episodes[episode]?.frames[step]?.[field]?.[element] ?? null
          if (value === null) return null
          const term = (0.5 + random.uniform()) * Math.sign(value) * log(1 + Math.abs(value))
          total.sum += term
          total.squares += term * term
          total.terms += Number(term !== 0)
        }
  return total
}
