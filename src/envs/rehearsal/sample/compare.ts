/**
 * The one comparison of two plays of the same seeds and actions. These are pure functions.
 *
 * Processors round differently, and a chaotic simulator amplifies that until the episodes have nothing in common. Such a gap begins in a
 * value's last digits and grows from step to step, whereas another environment differs at once. So only a sudden gap is a difference, and
 * an episode is compared no further once its rounding has grown large.
 */
import { AMPLIFICATION, CLEAR_GAP, FIELD_SCALE, IMAGE_SCALE, MAGNITUDE_SHARE, ROUNDING } from './limits.ts'
import type { Frame, Pooling } from './play.ts'

/** The part of a play that is compared. */
export interface Played {
  readonly episodes: readonly { readonly frames: readonly Frame[] }[]
  readonly pooled?: readonly Pooling[]
}

export interface Difference {
  /** Both count from 0, and step 0 is the reset. */
  readonly episode: number
  readonly step: number
  readonly field: string
  /** The index within the field. It is null if the field's lengths differ, and the two values are then those lengths. */
  readonly element: number | null
  readonly expected: number
  readonly actual: number
}

/** A difference with its size, as a share of the element's range. */
type Gap = Difference & { readonly size: number }

/** The scale against which the gap of an element is measured. */
type Scales = (field: string, element: number) => number

/** The first difference that rounding does not explain, or null. What only one play has, or what is null in either, is not compared. */
export function firstDifference(expected: Played, actual: Played): Difference | null {
  const scales = scalesOf(expected)
  const episodes = actual.episodes.slice(0, expected.episodes.length).map((_, episode) => suddenGap(expected, actual, episode, scales))
  const gaps = episodes.flatMap(({ gap }) => gap ?? [])
  // Where machines round differently, a contact in a physics engine can turn rounding into a sudden gap, but only now and then.
  const roundAlike = episodes.every(({ drift }) => drift === 0)
  const clear = gaps.find(({ size }) => size > CLEAR_GAP)
  const found = gaps.length > episodes.length / 2 ? (clear ?? gaps[0]) : roundAlike ? clear : undefined
  if (found === undefined) return null
  const { size: _, ...difference } = found
  return difference
}

/**
 * Returns `play` with null for every value that `again` does not repeat. An element that differs anywhere is dropped everywhere, because
 * unseeded randomness often repeats by chance.
 */
export function repeated<Whole extends Played>(play: Whole, again: Played): Whole {
  const scales = scalesOf(play)
  const dropped = new Set<string>()
  for (const [episode, { frames }] of play.episodes.entries())
    for (const step of frames.keys())
      for (const { field, element, size } of gapsAt(play, again, episode, step, scales))
        if (size > ROUNDING) dropped.add(`${element} ${field}`)
  const keeps = (field: string, element: number) => !dropped.has(`${element} ${field}`) && !dropped.has(`null ${field}`)
  const kept = (frame: Frame): Frame =>
    Object.fromEntries(Object.entries(frame).map(([field, values]) => [field, values.map((value, i) => (keeps(field, i) ? value : null))]))
  const episodes = play.episodes.map((episode, i) => ({
    ...episode,
    frames: episode.frames.slice(0, again.episodes[i]?.frames.length ?? 0).map(kept),
  }))
  return { ...play, episodes }
}

/** How much of the observations and rewards of `play` is left to compare. */
export function coverage(play: Played): 'all' | 'some' | 'none' {
  const fields = play.episodes.flatMap(({ frames }) => frames.flatMap((frame) => Object.entries(frame)))
  const values = fields.flatMap(([field, own]) => (field === 'reward' || field.startsWith('observation') ? own : []))
  return values.every((value) => value === null) ? 'none' : values.includes(null) ? 'some' : 'all'
}

/** An episode's first gap that earlier rounding does not explain. `drift` is the largest gap that counted as rounding. */
function suddenGap(expected: Played, actual: Played, episode: number, scales: Scales): { readonly gap?: Gap; readonly drift: number } {
  let drift = 0
  for (let step = 0; step < actual.episodes[episode]!.frames.length && drift <= ROUNDING; step++) {
    const gaps = gapsAt(expected, actual, episode, step, scales)
    const largest = gaps.reduce((most, { size }) => Math.max(most, size), 0)
    const explained = Math.max(ROUNDING, AMPLIFICATION * drift)
    if (largest > explained) return { gap: gaps.find(({ size }) => size > Math.max(explained, CLEAR_GAP) || size === largest)!, drift }
    drift = Math.max(drift, largest)
  }
  return { drift }
}

/** The values of one frame that are not the same 32-bit floats in both plays. */
function gapsAt(one: Played, other: Played, episode: number, step: number, scales: Scales): Gap[] {
  const [ours, theirs] = [one.episodes[episode]?.frames[step], other.episodes[episode]?.frames[step]]
  if (ours === undefined || theirs === undefined) return []
  return Object.entries(ours).flatMap(([field, values]): Gap[] => {
    if (!Object.hasOwn(theirs, field)) return []
    const [place, others] = [{ episode, step, field }, theirs[field]!]
    if (values.length !== others.length)
      return values.includes(null) ? [] : [{ ...place, element: null, expected: values.length, actual: others.length, size: 1 }]
    return values.flatMap((expected, element) => {
      const actual = others[element] ?? null
      if (expected === null || actual === null || Math.fround(expected) === Math.fround(actual)) return []
      return { ...place, element, expected, actual, size: Math.abs(expected - actual) / scales(field, element) }
    })
  })
}

function scalesOf({ episodes, pooled = [] }: Played): Scales {
  const fields = new Map<string, { readonly lowest: number[]; readonly highest: number[]; largest: number }>()
  for (const [field, values] of episodes.flatMap(({ frames }) => frames.flatMap((frame) => Object.entries(frame)))) {
    const seen = fields.get(field) ?? { lowest: [], highest: [], largest: 0 }
    fields.set(field, seen)
    for (const [element, value] of values.entries()) {
      if (value === null) continue
      seen.lowest[element] = Math.min(seen.lowest[element] ?? value, value)
      seen.highest[element] = Math.max(seen.highest[element] ?? value, value)
      seen.largest = Math.max(seen.largest, Math.abs(value))
    }
  }
  const images = new Set(pooled.filter(({ isImage }) => isImage).map(({ field }) => field))
  return (field, element) => {
    if (images.has(field)) return IMAGE_SCALE
    const { lowest, highest, largest } = fields.get(field)!
    const [low, high] = [lowest[element]!, highest[element]!]
    const ofField = Math.min(FIELD_SCALE.most, Math.max(FIELD_SCALE.least, largest))
    return Math.max(high - low, MAGNITUDE_SHARE * Math.max(-low, high), ofField)
  }
}

/**
 * A clause such as "observation[2] in step 3 of episode 1 is 0.5 here and 0.25 there". `actualPlace` and `expectedPlace` follow the two
 * values, and `play` is either of the plays that were compared. Without the `actual` value, the clause states neither.
 */
export function differenceText(
  difference: Omit<Difference, 'actual'> & { readonly actual?: number | undefined },
  play: Played,
  actualPlace: string,
  expectedPlace: string,
): string {
  const { episode, step, field, element, expected, actual } = difference
  const when = step === 0 ? `in episode ${episode + 1}` : `in step ${step} of episode ${episode + 1}`
  const name = step === 0 ? `first ${field}` : field
  if (actual === undefined) return `${name} ${when} is not the same ${actualPlace} as ${expectedPlace}`
  if (element === null) return `${name} ${when} has ${actual} values ${actualPlace} and ${expected} ${expectedPlace}`
  const block = play.pooled?.find((pooling) => pooling.field === field)?.block ?? 1
  const isAlone = play.episodes[episode]?.frames[step]?.[field]?.length === 1 && !field.startsWith('observation')
  const what = block > 1 ? `the mean of ${name}[${element * block}:${(element + 1) * block}]` : isAlone ? name : `${name}[${element}]`
  return `${what} ${when} is ${actual} ${actualPlace} and ${expected} ${expectedPlace}`
}
