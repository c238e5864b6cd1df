/** Whether a network fits the spaces of an environment. */

import type { VectorEnvironment } from '../../envs/contract/types.ts'
import { describedVector } from '../../envs/rehearsal/fit/described.ts'
import { wrapFor } from '../../envs/wrappers/upgrade-images.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import type { Architecture } from '../../ports/tensors.ts'
import { policyOutputs } from './policy-head.ts'

type Spaces = Pick<VectorEnvironment, 'observationSpace' | 'actionSpace'>

/** The network as it would have to be for these spaces. */
function fitted(network: NetworkSpec, { observationSpace, actionSpace }: Spaces): NetworkSpec {
  const { heads, vectors } = policyOutputs(actionSpace, [])
  const sizes = new Map([...heads, ...vectors].map(({ name, size }) => [name, size])).set('value', 1)
  if (actionSpace.kind === 'discrete') sizes.set('advantage', actionSpace.n)
  const resize = <T extends { readonly name: string; readonly size: number }>(part: T): T => ({
    ...part,
    size: sizes.get(part.name) ?? part.size,
  })
  return { ...network, input: observationSpace.shape, heads: network.heads.map(resize), vectors: network.vectors.map(resize) }
}

/** A clause that says why a policy with this network cannot act in these spaces, or null if it can. */
export function spacesFault(network: NetworkSpec, spaces: Spaces): string | null {
  const needed = fitted(network, spaces)
  if (String(needed.input) !== String(network.input))
    return `its network takes observations of shape [${network.input.join(', ')}], and here they have shape [${needed.input.join(', ')}]`
  const outputs = ({ heads, vectors }: NetworkSpec) => [...heads, ...vectors]
  const has = (...names: string[]) => outputs(network).some(({ name }) => names.includes(name))
  const kinds = (discrete: boolean, continuous: boolean) => (discrete && continuous ? 'mixed' : continuous ? 'continuous' : 'discrete')
  const { actionSpace } = spaces
  const trained = kinds(has('logits', 'advantage', 'q'), has('mean'))
  const here = kinds(actionSpace.kind !== 'box', actionSpace.kind !== 'discrete' && actionSpace.low.length > 0)
  if (trained !== here) return `it has ${trained} actions, and here they are ${here}`
  const sizes = outputs(needed).map(({ size }) => size)
  const other = outputs(network).findIndex(({ size }, i) => size !== sizes[i])
  return other === -1 ? null : `its actions have size ${outputs(network)[other]!.size}, and here they have size ${sizes[other]}`
}

/**
 * Like `spacesFault`, for the environment `id` with a run's wrappers. It is needed where the spaces' descriptions cannot be compared: if
 * the run's manifest has none, or if the parts of a space were flattened.
 */
export function networkFault({ network, wrappers }: Architecture, id: string, options: Readonly<Record<string, unknown>>): string | null {
  return spacesFault(network, wrapFor(network.input, describedVector(id, options), wrappers))
}
