/** Demonstrations that lack the parts which only the critics read, as recordings of a real robot do. The actor can be cloned from them. */

import { spansOf } from '../../envs/contract/spans.ts'
import type { BoxSpace } from '../../envs/contract/types.ts'
import { UNBOUNDED } from '../../envs/wrappers/actions.ts'
import type { CriticOnlyPart } from '../../envs/wrappers/critic-only.ts'
import type { Demonstration, NamedArrays } from '../../ports/demonstrations.ts'
import { FileArrays } from './named-arrays.ts'
import type { Spaces } from './read.ts'

/** Whether the file lacks one of `parts`. A JavaScript environment's file has one flat array, which must then lack them all. */
export function lacksParts(file: NamedArrays, { observationSpace, stored }: Spaces, parts: readonly CriticOnlyPart[]): boolean {
  if (parts.length === 0 || file.size === 0) return false
  const arrays = new FileArrays(file)
  if (stored === undefined) {
    const width = parts.reduce((left, { part }) => left - spansOf(observationSpace)[part]!.size, observationSpace.low.length)
    return arrays.get('observations').shape.at(-1) === width
  }
  const names = arrays.partsOf('observations').map((name) => name.replaceAll('/', '.'))
  return parts.some(({ name }) => !names.includes(`observations.${name}`))
}

/**
 * Widens episodes of the actor's parts to `space`. The missing values alternate between the ends of the `ranges` that a rehearsal has seen,
 * or of their bounds, so that their normaliser begins near the right scale. No critic may learn from them.
 */
export function withStandIns(
  episodes: readonly Demonstration[],
  space: BoxSpace,
  parts: readonly CriticOnlyPart[],
  ranges: readonly (readonly [element: number, low: number, high: number])[] = [],
): Demonstration[] {
  const width = space.low.length
  const ends = [space.low, space.high].map((bounds) => bounds.map((bound) => (Math.abs(bound) < UNBOUNDED ? bound : 0)))
  for (const [element, ...range] of ranges) for (const [side, end] of ends.entries()) end[element] = range[side]!
  const spans = spansOf(space)
  for (const { from, size, rows } of spans) if (rows?.isSequence) for (const end of ends) end.fill(0, from, from + size)
  const seen = spans.filter((_, i) => !parts.some(({ part }) => part === i))
  const narrow = new Float32Array(seen.reduce((sum, { size }) => sum + size, 0))
  return episodes.map((episode) => ({
    ...episode,
    observe(step, into, row) {
      episode.observe(step, narrow, 0)
      into.set(ends[step % 2]!, row * width)
      let at = 0
      for (const { from, size } of seen) {
        into.set(narrow.subarray(at, at + size), row * width + from)
        at += size
      }
    },
  }))
}
