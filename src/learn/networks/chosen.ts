/** The activation and the initial log standard deviation that a user chose, applied to a planned network. */

import type { Activation, HeadSpec, LayerSpec, NetworkSpec } from '../../ports/model.ts'
import { assignedName } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { isConvolutional } from './pictures.ts'

/**
 * Sets the activation of the dense layers that the setting `layers` controls: the heads' or, if they have none, the torso's. Throws `usage`
 * if there are no such layers.
 */
export function withActivation(network: NetworkSpec, activation: Activation | undefined): NetworkSpec {
  if (activation === undefined) return network
  const { torso, heads, critics, own } = network
  const hasDense = (layers: readonly LayerSpec[]) => layers.some(({ kind }) => kind === 'dense')
  const isInHeads = heads.some(({ layers }) => hasDense(layers))
  if (!isInHeads && !hasDense(torso))
    throw refusal('activation', `hidden dense layers, and ${own === undefined ? 'this network has none' : 'a custom model builds its own'}`)
  const changed = (layers: readonly LayerSpec[]) => layers.map((layer) => (layer.kind === 'dense' ? { ...layer, activation } : layer))
  const ofHead = (head: HeadSpec) => ({ ...head, layers: changed(head.layers) })
  return {
    ...network,
    ...(isInHeads ? { heads: heads.map(ofHead) } : { torso: changed(torso) }),
    ...(critics && { critics: { ...critics, heads: critics.heads.map(ofHead) } }),
  }
}

/** Sets the initial log standard deviation. Throws `usage` if the network has no state-independent standard deviation. */
export function withLogStd(network: NetworkSpec, initial: number | undefined): NetworkSpec {
  if (initial === undefined) return network
  const { heads, vectors } = network
  const isLogStd = ({ name }: { readonly name: string }) => name === 'logStd'
  if (heads.some(isLogStd))
    throw refusal('logStdInit', 'a standard deviation that is a parameter, as in ppo, and sac computes it from the observation')
  if (!vectors.some(isLogStd)) throw refusal('logStdInit', 'continuous actions, and those of this environment are discrete')
  return { ...network, vectors: vectors.map((vector) => (isLogStd(vector) ? { ...vector, initial } : vector)) }
}

/** Throws `usage` if Stable-Baselines3's `policy` argument, or the critic layers that the user gave, do not fit this network. */
export function requireChosen(network: NetworkSpec, convolves: boolean | undefined, hasCritic: boolean): void {
  if (convolves === !isConvolutional(network))
    throw refusal(
      'policy',
      convolves
        ? 'image observations if it is CnnPolicy, and this environment has none'
        : 'a network without convolutions if it is MlpPolicy, and this run has some',
    )
  if (hasCritic && network.heads.some(({ name }) => name === 'advantage')) throw refusal('criticLayers', 'algorithms with a critic')
}

function refusal(name: string, purpose: string): GrapevineError {
  return new GrapevineError('usage', 'local', `${assignedName(name)} is for ${purpose}; leave it out.`)
}
