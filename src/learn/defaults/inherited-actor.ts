/**
 * Puts the critics' own vectors back beside an exported actor that reads tables, which inherited-inputs.ts cannot match by name. This is the
 * inverse of learn/networks/actor-alone.ts, so the actor's other parts must be those of training.
 */

import { normalisedSpans, spansOf } from '../../envs/contract/spans.ts'
import { describedVector } from '../../envs/rehearsal/fit/described.ts'
import { probeSpaces } from '../../envs/rehearsal/fit/spaces.ts'
import { criticOnlyParts } from '../../envs/wrappers/critic-only.ts'
import { normalisersByWrapper, wrapVector } from '../../envs/wrappers/wrap.ts'
import type { InitialWeights } from '../../ports/tensors.ts'
import { actorSpaces } from '../networks/actor-alone.ts'
import { networkInput } from '../networks/pictures.ts'
import type { Task } from '../task.ts'
import { criticOnlyMarks, withMarks } from './critic-only.ts'

/** Null if `weights` are no such actor. */
export function withCriticParts(weights: InitialWeights, run: Task): InitialWeights | null {
  const { architecture: source, environment } = weights
  const [trained, marks] = [environment?.spaces, criticOnlyMarks(run)]
  if (!source || !trained?.criticOnly || marks.length === 0) return null
  const inner = describedVector(run.environment, run.environmentOptions)
  const here = actorSpaces(probeSpaces(run.environment, run.environmentOptions).spaces, marks)
  if (String([here.observation, here.offsets]) !== String([trained.observation, trained.offsets])) return null
  const hidden = criticOnlyParts(marks).map(({ part }) => part)
  const raw = spansOf(inner.observationSpace)
  if (hidden.some((part) => raw[part]!.kind === 'picture' || raw[part]!.rows)) return null
  const placeOf = (part: number): number => hidden.reduce((at, other) => (other <= at ? at + 1 : at), part)
  const moved = source.wrappers.map(({ id, options }) => ({
    id,
    options: typeof options.part === 'number' ? { ...options, part: placeOf(options.part) } : options,
  }))
  const wrappers = withMarks(moved, marks, inner)
  const spaceBefore = (end: number) => wrapVector(inner, wrappers.slice(0, end)).observationSpace
  const { input, parts = [] } = networkInput(spaceBefore(wrappers.length), source.network.torso)
  const layersOf = (name: string) => source.network.parts?.find((part) => part.name === name)?.layers
  const network = { ...source.network, input, parts: parts.map((part) => ({ ...part, layers: layersOf(part.name) ?? part.layers })) }
  const spans = normalisedSpans(spaceBefore(wrappers.findIndex(({ id }) => id === 'normaliseObservations')))
  const seen = new Map(run.survey?.ranges?.map(([element, ...range]) => [element, range]))
  // As for any new input, the statistics begin as if it had been uniform in the range that the rehearsal has seen.
  const ranges = spans.flatMap(({ from, size, isCriticOnly }) =>
    Array.from({ length: isCriticOnly ? size : 0 }, (_, i) => seen.get(from + i) ?? [-1, 1]),
  )
  const normalisers = normalisersByWrapper(source.wrappers, weights.normalisers).flatMap((own, at) =>
    own.map(({ count, mean, m2 }) => {
      if (source.wrappers[at]!.id !== 'normaliseObservations') return { count, mean, m2 }
      return {
        count,
        mean: Float64Array.of(...mean, ...ranges.map(([low, high]) => (low! + high!) / 2)),
        m2: Float64Array.of(...m2, ...ranges.map(([low, high]) => (count * (high! - low!) * (high! - low!)) / 12)),
      }
    }),
  )
  return { ...weights, architecture: { ...source, network, wrappers }, normalisers }
}
