import type { LayerSpec } from '../../ports/model.ts'
import type { NetworkPlan } from '../networks/networks.ts'

import type { TaskChoices } from '../task.ts'

/** Applies the creator's choices to a preset's plan. `layers` replaces the plan's dense layers; layer normalisation after them is kept. */
export function networkPlan(preset: NetworkPlan, { layers, criticLayers, convolutions, memory }: TaskChoices): NetworkPlan {
  const plan = memory === undefined ? preset : { ...preset, memory }
  const convolved =
    convolutions === undefined ? plan : { ...plan, pictures: convolutions, torso: plan.torso.filter(({ kind }) => kind !== 'conv') }
  const where = convolved.head.length > 0 ? 'head' : 'torso'
  const critic = criticLayers && withUnits(convolved[where], criticLayers).filter(({ kind }) => kind !== 'conv')
  return { ...convolved, ...(layers && { [where]: withUnits(convolved[where], layers) }), ...(critic && { critic }) }
}

function withUnits(before: readonly LayerSpec[], layers: readonly number[]): readonly LayerSpec[] {
  const first = before.find((layer) => layer.kind === 'dense')
  const activation = first?.kind === 'dense' ? first.activation : 'tanh'
  const behind: readonly LayerSpec[] = before[before.indexOf(first!) + 1]?.kind === 'layerNorm' ? [{ kind: 'layerNorm' }] : []
  const dense = layers.flatMap((units): readonly LayerSpec[] => [{ kind: 'dense', units, activation }, ...behind])
  return [...before.filter(({ kind }) => kind === 'conv'), ...dense]
}
