/** The activation and the initial log standard deviation that a user chose, applied to a planned network. */

import type { Activation, HeadSpec, LayerSpec, NetworkSpec } from '../../ports/model.ts'
import { assignedName } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { isConvolutional } from './pictures.ts'

/** Of the dense layers that `layers` sets: the heads' or, where they have none, the torso's. Throws `usage` where there are none. */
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

/** Throws `usage` where the standard deviation is no parameter of its own. */
export function withLogStd(network: NetworkSpec, initial: number | undefined): NetworkSpec {
  if (initial === undefined) return network
  const { heads, vectors } = network
  const isLogStd = ({ name }: { readonly name: string }) => name === 'logStd'
  if (heads.some(isLogStd))
    throw refusal('logStdInit', 'a standard deviation that is a parameter, as in ppo, and sac computes it from the observation')
  if (!vectors.some(isLogStd)) throw refusal('logStdInit', 'continuous actions, and those of this environment are discrete')
  return { ...network, vectors: vectors.map((vector) => (isLogStd(vector) ? { ...vector, initial } : vector)) }
}

/** Throws `usage` where Stable-Baselines3's `policy`, or layers of a critic, do not describe this network. */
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
