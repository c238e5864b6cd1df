/**
 * The encoder that SAC's actor shares with its critics. Its layers and parameters are the actor's own first layers for each image that the
 * critics mark with `isShared`, so the actor without its critics is an ordinary network.
 */
import type { LayerSpec } from '../../ports/model.ts'
import type { Layer } from './layers.ts'

/** What `encoderAt` needs of the actor's layout. */
interface Actor {
  readonly parts: readonly { readonly offset: number; readonly size: number; readonly layers: readonly Layer[] }[]
  readonly torso: readonly Layer[]
  readonly inputSize: number
}

/** The number of layers that encode the image in a torso that reads one: the convolutions, a dense layer and its layer normalisation. */
export function encoderLength(torso: readonly Pick<LayerSpec, 'kind'>[]): number {
  let length = torso.findLastIndex(({ kind }) => kind === 'conv') + 1
  for (const kind of ['dense', 'layerNorm']) if (length > 0 && torso[length]?.kind === kind) length++
  return length
}

/** The actor's layers for the `size` floats of the observation from `offset` on. Empty if the actor has no layers for just those. */
export function encoderAt({ parts, torso, inputSize }: Actor, offset: number, size: number): readonly Layer[] {
  if (parts.length === 0) return size === inputSize ? torso.slice(0, encoderLength(torso)) : []
  return parts.find((part) => part.offset === offset && part.size === size)?.layers ?? []
}
