/**
 * Depth cameras report a pixel without a reading as NaN or infinity. The code that flattens observations does not know which parts a run
 * reads as images, so it writes HOLE for such values in every part whose shape an image could have. In a part that the run does not read as
 * an image, a HOLE is a fault of the environment, and these functions find it.
 */
import { GrapevineError } from '../../util/errors.ts'
import { HOLE } from '../contract/limits.ts'
import { partNames, partsWithHoles, spansOf } from '../contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../contract/types.ts'
import { changingObservations, forEnded, type Layer, overlay, type WrapContext } from './layer.ts'

/** Training ends once this many episodes have had holes, if they are more than this share of all episodes. */
const MOST_SPOILED = { episodes: 5, share: 0.1 }

/** The parts that may arrive with holes, and that no wrapper among `uses` reads as an image. */
export function unmendedParts(space: BoxSpace, uses: readonly { id: string; options: { readonly part?: unknown } }[]): number[] {
  const isImage = (part: number) => uses.some(({ id, options }) => id === 'image' && (options.part ?? 0) === part)
  return partsWithHoles(space).filter((part) => !isImage(part))
}

/**
 * Looks for holes in the `parts`. `found` hears of an episode's first hole, in words that continue a sentence about the environment.
 * `ended` hears of each episode's end, with those words if the episode had a hole.
 */
export function watchHoles(
  parts: readonly number[],
  inner: VectorEnvironment,
  { found, ended }: { found?(finding: string): void; ended(row: number, finding: string | undefined): void },
): VectorEnvironment {
  if (parts.length === 0) return inner
  const { observationSpace: space } = inner
  const spans = spansOf(space)
  const findings: (string | undefined)[] = []
  const changes = changingObservations(inner, (values, row) => {
    for (const part of parts) {
      const start = row * space.low.length + spans[part]!.from
      if (findings[row] !== undefined || !values.subarray(start, start + spans[part]!.size).includes(HOLE)) continue
      findings[row] = `returned NaN or infinity in "${partNames(space)[part]}", which the wrapper image does not read`
      found?.(findings[row])
    }
  })
  return overlay(inner, {
    ...changes,
    reset(seed, observations) {
      findings.length = 0
      changes.reset!(seed, observations)
    },
    step(actions, out) {
      changes.step!(actions, out)
      forEnded(out, (row) => {
        ended(row, findings[row])
        findings[row] = undefined
      })
    },
  })
}

/** In training, warns of each episode with a hole in one of the `parts`, and throws `observation` if such episodes are frequent. */
export function refuseHoles(parts: readonly number[], inner: VectorEnvironment, { training }: WrapContext): Layer {
  if (training === null) return { environment: inner }
  let [episodes, spoiled] = [inner.count, 0]
  const found = (finding: string): void => {
    if (++spoiled >= MOST_SPOILED.episodes && spoiled > MOST_SPOILED.share * episodes)
      throw new GrapevineError('observation', 'local', `The environment ${finding}, in ${spoiled} episodes; return finite numbers.`)
    training.warn(`${finding}; it was read as 0`)
  }
  return { environment: watchHoles(parts, inner, { found, ended: () => episodes++ }) }
}
