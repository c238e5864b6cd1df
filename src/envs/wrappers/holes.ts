/**
 * Depth cameras report a pixel without a reading as NaN or infinity. An environment's side cannot know which parts a run reads as images,
 * so it writes HOLE for such values in every part whose shape an image could have. This layer watches the other parts of that shape.
 */
import { GrapevineError } from '../../util/errors.ts'
import { HOLE } from '../limits.ts'
import type { BoxSpace, VectorEnvironment } from '../types.ts'
import { changingObservations, forEnded, type Layer, overlay, type WrapContext } from './layer.ts'
import { partsWithHoles, spansOf } from './spans.ts'

/** Training ends once this many episodes have had holes, if they are more than this share of all episodes. */
const MOST_SPOILED = { episodes: 5, share: 0.1 }

/** The parts that may arrive with holes, and that no wrapper among `uses` reads as an image. */
export function unmendedParts(space: BoxSpace, uses: readonly { id: string; options: { readonly part?: unknown } }[]): number[] {
  const isImage = (part: number) => uses.some(({ id, options }) => id === 'image' && (options.part ?? 0) === part)
  return partsWithHoles(space).filter((part) => !isImage(part))
}

/** In training, reports each episode with a hole in one of the `parts`, and throws `observation` if such episodes are frequent. */
export function watchHoles(parts: readonly number[], inner: VectorEnvironment, { training }: WrapContext): Layer {
  if (training === null) return { environment: inner }
  const { observationSpace: space, count } = inner
  const spans = spansOf(space)
  const isSpoiled = new Uint8Array(count)
  let [episodes, spoiled] = [count, 0]
  const changes = changingObservations(inner, (values, row) => {
    for (const part of parts) {
      const start = row * space.low.length + spans[part]!.from
      if (isSpoiled[row] === 1 || !values.subarray(start, start + spans[part]!.size).includes(HOLE)) continue
      isSpoiled[row] = 1
      const finding = `returned NaN or infinity in "${space.parts?.[part]?.name ?? 'observation'}", which the wrapper image does not read`
      if (++spoiled >= MOST_SPOILED.episodes && spoiled > MOST_SPOILED.share * episodes)
        throw new GrapevineError('observation', 'local', `The environment ${finding}, in ${spoiled} episodes; return finite numbers.`)
      training.warn(`${finding}; it was read as 0`)
    }
  })
  const step: typeof inner.step = (actions, out) => {
    changes.step!(actions, out)
    forEnded(out, (row) => {
      isSpoiled[row] = 0
      episodes++
    })
  }
  return { environment: overlay(inner, { ...changes, step }) }
}
