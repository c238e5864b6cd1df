/**
 * A policy whose critics read parts of their own (`criticOnly`) is the actor alone. It looks as if it had been trained without those parts,
 * so no loader or export knows of them. The actor's parameters and its observation statistics are the first of the run's.
 */
import { criticOnlyParts } from '../../envs/wrappers/critic-only.ts'
import { normalisersByWrapper, type WrapperUse } from '../../envs/wrappers/wrap.ts'
import type { StatedEnvironment, StatedSpaces } from '../../ports/files.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import type { Normaliser } from '../../ports/replica.ts'
import type { Architecture } from '../../ports/tensors.ts'
import { product } from '../../util/shapes.ts'

interface Trained extends Pick<Architecture, 'network' | 'wrappers'> {
  readonly environment: StatedEnvironment
  readonly normalisers: readonly Normaliser[]
}

/** Returns `trained` itself if its actor reads every part. */
export function actorAlone<T extends Trained>(trained: T): T {
  const { environment, wrappers, network } = trained
  if (criticOnlyParts(wrappers).length === 0) return trained
  const isOfActor = ({ options }: WrapperUse): boolean => !options.forCritics
  return {
    ...trained,
    environment: { ...environment, spaces: actorSpaces(environment.spaces!, wrappers) },
    wrappers: actorWrappers(wrappers).filter(isOfActor),
    network: actorNetwork(network),
    normalisers: normalisersByWrapper(wrappers, trained.normalisers).flatMap((own, i) => (isOfActor(wrappers[i]!) ? own : [])),
  }
}

/**
 * Returns `trained` itself if the actor reads every part. Otherwise the range of observations is left out, because its text does not show
 * which bounds belong to which part.
 */
export function actorSpaces(trained: StatedSpaces, wrappers: readonly WrapperUse[]): StatedSpaces {
  const parts = criticOnlyParts(wrappers)
  if (parts.length === 0) return trained
  const { observationRange: _, offsets = [], ...spaces } = trained
  const criticOnly = parts.map(({ name }) => `observation.${name}`)
  const moved = offsets.flatMap(([input, offset]) => {
    const before = parts.filter(({ from }) => from <= input)
    return before.some(({ from, size }) => input < from + size)
      ? []
      : [[before.reduce((at, { size }) => at - size, input), offset] as const]
  })
  const observation = spaces.observation.filter(([name]) => !criticOnly.includes(name.split('[]')[0]!))
  return { ...spaces, observation, criticOnly, ...(moved.length > 0 && { offsets: moved }) }
}

/** The wrappers for an observation without the critics' parts. All normalisers stay, so the run's statistics keep their places. */
export function actorWrappers(wrappers: readonly WrapperUse[]): WrapperUse[] {
  const gone = criticOnlyParts(wrappers).map(({ part }) => part)
  return wrappers.flatMap(({ id, options }) => {
    const { part } = options
    if (typeof part !== 'number') return options.forCritics && id === 'scalePictures' ? [] : { id, options }
    return gone.includes(part) ? [] : { id, options: { ...options, part: part - gone.filter((other) => other < part).length } }
  })
}

/** The network for an observation without the critics' parts. A single image gets its layers at the start of the torso, as usual. */
export function actorNetwork({ parts: all = [], critics: _, ...network }: NetworkSpec): NetworkSpec {
  const parts = all.filter(({ isCriticOnly }) => !isCriticOnly)
  const input = [parts.reduce((sum, { shape }) => sum + product(shape), 0)]
  const actor = { ...network, input, heads: network.heads.filter(({ name }) => name !== 'value') }
  const [first] = parts
  if (parts.length === 1 && first!.shape.length === 3) return { ...actor, input: first!.shape, torso: [...first!.layers, ...network.torso] }
  return parts.some(({ layers, table }) => layers.length > 0 || table) ? { ...actor, parts } : actor
}
