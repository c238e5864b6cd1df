/**
 * Chooses the policy head for an action space, and the outputs that it needs: `logits` for discrete actions, and `mean` and the vector
 * `logStd` for continuous ones.
 */

import type { EngineNetwork } from '../../engines/engine.ts'
import { choicesOf } from '../../envs/contract/spaces.ts'
import type { Space } from '../../envs/contract/types.ts'
import type { HeadSpec, VectorSpec } from '../../ports/model.ts'
import { GrapevineError } from '../../util/errors.ts'
import { forbid } from '../maths/masks.ts'
import { CategoricalHead } from './heads/categorical.ts'
import { CompositeHead } from './heads/composite.ts'
import { GaussianHead } from './heads/gaussian.ts'
import type { ActingHead, Outputs, PolicyHead } from './heads/head.ts'
import { SquashedHead } from './heads/squashed.ts'

/** The outputs that a policy over `actionSpace` needs on top of a network's torso. `logStd` is the initial value for continuous actions. */
export function policyOutputs(
  actionSpace: Space,
  layers: HeadSpec['layers'],
  logStd = 0,
): { readonly heads: readonly HeadSpec[]; readonly vectors: readonly VectorSpec[] } {
  const choices = choicesOf(actionSpace)
  const numbers = actionSpace.kind === 'discrete' ? 0 : actionSpace.low.length
  const head = (name: string, size: number): readonly HeadSpec[] => (size === 0 ? [] : [{ name, layers, size, gain: POLICY_GAIN }])
  return {
    heads: [...head('logits', choices), ...head('mean', numbers)],
    vectors: numbers === 0 ? [] : [{ name: 'logStd', size: numbers, initial: logStd }],
  }
}

/** Gain of the policy's last layer: actions start almost uniform. ["The 37 implementation details of PPO", 2] */
export const POLICY_GAIN = 0.01

/** Throws GrapevineError `network_mismatch` when the outputs do not fit the actions. */
export function createPolicyHead(network: EngineNetwork, actionSpace: Space): PolicyHead {
  const { heads, vectors } = policyOutputs(actionSpace, [])
  for (const { name, size } of [...heads, ...vectors]) requireOutput(network, name, size)
  if (actionSpace.kind === 'discrete') return new CategoricalHead(network, actionSpace.n)
  if (actionSpace.kind === 'composite') return new CompositeHead(network, actionSpace)
  return new GaussianHead(network, actionSpace.low, actionSpace.high)
}

/** Like `createPolicyHead`, for acting only. It also supports SAC's squashed policy. */
export function createActingHead(network: EngineNetwork, actionSpace: Space): ActingHead {
  if (!isSquashed(network) || actionSpace.kind !== 'box') return createPolicyHead(network, actionSpace)
  for (const name of ['mean', 'logStd']) requireOutput(network, name, actionSpace.low.length)
  return new SquashedHead(network, actionSpace.low, actionSpace.high)
}

/** Whether the policy is a tanh-squashed Gaussian (SAC), which shows in `logStd` being a head instead of a vector. */
export function isSquashed({ outputs }: Pick<EngineNetwork, 'outputs'>): boolean {
  return outputs.some(({ name, kind }) => name === 'logStd' && kind === 'head')
}

/**
 * Masks the logits of the last forward pass, so that no policy head can choose an action that `masks` [n, m] forbid. Null allows all
 * actions.
 */
export function forbidChoices(network: Outputs, masks: Uint8Array | null): void {
  if (masks !== null) forbid(network.output('logits'), masks)
}

/** Throws GrapevineError `network_mismatch` unless the network has this output. */
export function requireOutput(network: EngineNetwork, name: string, size: number): void {
  const found = network.outputs.find((output) => output.name === name)
  if (found?.size === size) return
  const there = found === undefined ? 'it has none of that name' : `its size there is ${found.size}`
  throw new GrapevineError('network_mismatch', 'local', `The network needs an output '${name}' of size ${size} here, but ${there}.`, {
    name,
    size,
  })
}
