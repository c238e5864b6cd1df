/** Converts the critics of a SAC replica to a network of plain layers, which both policy loaders can run on one observation. */

import { slicesOf } from '../engines/layout/layers.ts'
import { CRITIC_SLICES, layout } from '../engines/layout/layout.ts'
import type { LayerSpec, NetworkSpec, PartSpec, Slice } from '../ports/model.ts'
import type { PolicyFile } from '../ports/policy.ts'

/**
 * `parameters` covers the whole replica, and `statistics` comes from `savedCriticStatistics`. Batch normalisation is folded into the kernel
 * and bias of its layer, and a shared encoder is copied. The result is empty if there are no critics, or if their batch normalisation has
 * no statistics.
 */
export function criticsOf(spec: NetworkSpec, parameters: Float32Array, statistics: Float32Array | null): Pick<PolicyFile, 'critics'> {
  const whole = layout(spec)
  const trained = whole.critics
  if (spec.critics === undefined || trained === null) return {}
  const layers = [...trained.parts, { layers: trained.torso }, ...trained.heads].flatMap((chain) => chain.layers)
  const normalised = layers.flatMap((layer) => (layer.kind === 'dense' && layer.gain !== undefined ? { ...layer, gain: layer.gain } : []))
  if (normalised.reduce((sum, { units }) => sum + 2 * units, 0) !== (statistics?.length ?? 0)) return {}

  const folded = parameters.slice()
  const view = ({ offset, length }: Slice) => folded.subarray(offset, offset + length)
  let at = 0
  for (const { units, kernel, gain, bias } of normalised) {
    const scales = view(gain).map((value, unit) => value * statistics![at + units + unit]!)
    view(kernel).set(view(kernel).map((weight, i) => weight * scales[i % units]!))
    view(bias).set(view(bias).map((value, unit) => value - scales[unit]! * statistics![at + unit]!))
    at += 2 * units
  }

  const heads = spec.critics.heads.map((head) => ({ ...head, layers: head.layers.map(withoutBatchNorm) }))
  const parts = spec.critics.parts.map(({ isShared: _, ...part }, i): PartSpec => {
    const { encoder, offset } = trained.parts[i]!
    const ofActor = spec.parts?.[whole.parts.findIndex((own) => own.offset === offset)]?.layers ?? spec.torso
    return encoder ? { ...part, layers: ofActor.slice(0, encoder.length) } : part
  })
  const network = { ...spec.critics, parts, heads, vectors: [] }
  const { slices, parameterCount, parts: copies } = layout(network)
  const byName = new Map(trained.slices.map((slice) => [slice.name, slice]))
  for (const [i, { encoder = [] }] of trained.parts.entries())
    for (const [k, slice] of slicesOf(encoder).entries()) byName.set(CRITIC_SLICES + slicesOf(copies[i]!.layers)[k]!.name, slice)
  const plain = new Float32Array(parameterCount)
  for (const { name, offset } of slices) plain.set(view(byName.get(CRITIC_SLICES + name)!), offset)
  return { critics: { network, slices, parameters: plain } }
}

function withoutBatchNorm(layer: LayerSpec): LayerSpec {
  return layer.kind === 'dense' ? { kind: 'dense', units: layer.units, activation: layer.activation } : layer
}
