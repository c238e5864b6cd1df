/** The wrapper `criticOnly` marks one part of an observation as an input of the critics alone. No value changes. */
import { type Options, readOptions, wrongOption } from '../options.ts'
import type { VectorEnvironment } from '../types.ts'
import { type Layer, overlay } from './layer.ts'

/** The option `part` is the index of the part, from 0. Throws `option`. */
export function markCriticOnly(inner: VectorEnvironment, options: Options): Layer {
  const { part } = readOptions('criticOnly', options, { part: 0 })
  const space = inner.observationSpace
  const parts = space.parts?.[part] && space.parts.with(part, { ...space.parts[part], isCriticOnly: true })
  if (parts === undefined || parts.every(({ isCriticOnly }) => isCriticOnly))
    throw wrongOption('criticOnly', 'part', 'must be the index of a part of the observation, and leave the actor another part')
  return { environment: overlay(inner, { observationSpace: { ...space, parts } }) }
}
