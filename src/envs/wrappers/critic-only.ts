/**
 * The wrapper `criticOnly` marks one part of an observation as an input of the critics alone, and changes no value. A trained policy is the
 * actor without those parts (learn/networks/actor-alone.ts).
 */
import { type Options, readOptions, wrongOption } from '../contract/options/options.ts'
import { type Span, spansOf } from '../contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../contract/types.ts'
import { type Layer, overlay } from './layer.ts'

/**
 * `part` is the index of the part, from 0, and `name` is its name. The part has `size` inputs from `from` on, counted as offsets count them
 * (ports/files.ts). The last three let a policy be taken from a checkpoint on a machine whose environment lacks the part.
 */
const OPTIONS = { part: 0, name: '', from: 0, size: 0 }

export type CriticOnlyPart = typeof OPTIONS

/** Throws `option`. */
export function markCriticOnly(inner: VectorEnvironment, options: Options): Layer {
  const { part } = readOptions('criticOnly', options, OPTIONS)
  const space = inner.observationSpace
  const parts = space.parts?.[part] && space.parts.with(part, { ...space.parts[part], isCriticOnly: true })
  if (parts === undefined || parts.every(({ isCriticOnly }) => isCriticOnly))
    throw wrongOption('criticOnly', 'part', 'must be the index of a part of the observation, and leave the actor another part')
  return { environment: overlay(inner, { observationSpace: { ...space, parts } }) }
}

/** The parts that `wrappers` mark. */
export function criticOnlyParts(wrappers: readonly { readonly id: string; readonly options: Options }[]): CriticOnlyPart[] {
  return wrappers.flatMap(({ id, options }) => (id === 'criticOnly' ? { ...OPTIONS, ...options } : []))
}

/** The parts that the actor reads. */
export function actorSpans(space: BoxSpace): readonly Span[] {
  return spansOf(space).filter(({ isCriticOnly }) => !isCriticOnly)
}

/**
 * The wrapper `onlyPart` describes the actor's only part as it was described beside the critics' parts: as a flat part with this `name`.
 * It changes nothing while the observation has a part of that name.
 */
export function asOnlyPart(inner: VectorEnvironment, options: Options): Layer {
  const { name } = readOptions('onlyPart', options, { name: '' })
  const space = inner.observationSpace
  if (space.parts?.some((part) => part.name === name)) return { environment: inner }
  const { axes = space.shape, ...rest } = space
  const shape = space.parts ? space.shape : [space.low.length]
  const [first = { kind: 'vector' as const, shape, ...(axes.length > 1 && { axes }) }, ...others] = space.parts ?? []
  return { environment: overlay(inner, { observationSpace: { ...rest, shape, parts: [{ ...first, name }, ...others] } }) }
}
