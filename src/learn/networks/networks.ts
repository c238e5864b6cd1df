/**
 * From a plan (which layers) to a network spec for one algorithm and the spaces of one environment: input shape, heads, free vectors.
 */

import type { Critics, EngineNetwork } from '../../engines/engine.ts'
import { layout } from '../../engines/layout/layout.ts'
import type { BoxSpace, Space } from '../../envs/types.ts'
import { actionBounds } from '../../envs/wrappers/actions.ts'
import type { LayerSpec, NetworkSpec } from '../../ports/model.ts'
import { assignedName } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { networkInput } from './pictures.ts'
import { POLICY_GAIN, policyOutputs, requireOutput } from './policy-head.ts'

/** The part of a network that a preset chooses. */
export interface NetworkPlan {
  /** Layers that all heads share. */
  readonly torso: readonly LayerSpec[]
  /** Layers that each head has of its own. */
  readonly head: readonly LayerSpec[]
  /** The critic's layers in place of `head` or, where that is empty, of the torso's dense ones. */
  readonly critic?: readonly LayerSpec[]
  /** Layers that each picture passes before the torso; absent: what suits its size. */
  readonly pictures?: readonly LayerSpec[]
  /** Units of a memory between torso and heads, for actor-critic algorithms; absent: none. */
  readonly memory?: number
  /** Log standard deviation of actions at the start, where they are numbers and the algorithm is an actor-critic one; absent: 0. */
  readonly logStd?: number
  /** Of the initial weights of an actor-critic's value output; absent: 1. */
  readonly valueGain?: number
  /** Of critics of actions; absent: plain layers, and an entropy coefficient that begins at 1. */
  readonly critics?: { readonly batchNorm: boolean; readonly logTemperature: number }
}

/** Policy and value heads for actor-critic algorithms: outputs `logits` (of choices), `mean` and the vector `logStd` (of numbers), and `value`. */
export function actorCriticNetwork(plan: NetworkPlan, observationSpace: BoxSpace, actionSpace: Space): NetworkSpec {
  const shared = plan.critic && plan.head.length === 0 ? plan.torso.findLastIndex(({ kind }) => kind === 'conv') + 1 : plan.torso.length
  const policy = policyOutputs(actionSpace, [...plan.torso.slice(shared), ...plan.head], plan.logStd)
  return {
    ...networkInput(observationSpace, plan.torso.slice(0, shared), plan.pictures),
    ...(plan.memory === undefined ? {} : { memory: plan.memory }),
    heads: [...policy.heads, { name: 'value', layers: plan.critic ?? plan.head, size: 1, gain: plan.valueGain ?? 1 }],
    vectors: policy.vectors,
  }
}

/** Dueling heads for value-based algorithms: outputs `value` and `advantage`. Throws `action_space` where actions are continuous. */
export function duelingNetwork(plan: NetworkPlan, observationSpace: BoxSpace, actionSpace: Space): NetworkSpec {
  return {
    ...networkInput(observationSpace, plan.torso, plan.pictures),
    heads: [
      { name: 'value', layers: plan.head, size: 1, gain: 1 },
      { name: 'advantage', layers: plan.head, size: requireDiscrete(actionSpace), gain: 1 },
    ],
    vectors: [],
  }
}

/**
 * For SAC: outputs `mean` and `logStd`, both of the observation, and twin critics `q1` and `q2` with the layers of the actor, each its own; the layers up to
 * the last convolution, which read pictures, they share. `logTemperature` stands with the critics. Throws `action_space` for other actions than
 * numbers between bounds.
 */
export function softActorCriticNetwork(plan: NetworkPlan, observationSpace: BoxSpace, actionSpace: Space): NetworkSpec {
  const size = requireBounds(actionSpace).low.length
  const acting = networkInput(observationSpace, plan.torso, plan.pictures)
  const { input, torso } = acting
  const seeing = torso.findLastIndex(({ kind }) => kind === 'conv') + 1
  const parts = acting.parts ?? [{ name: 'observation', shape: input, layers: torso.slice(0, seeing) }]
  const name = parts.some((part) => part.name === 'action') ? 'actionTaken' : 'action'
  const gain = POLICY_GAIN
  const { batchNorm = false, logTemperature = 0 } = plan.critics ?? {}
  const replaced = plan.critic && plan.head.length === 0 ? plan.torso.length : 0
  const layers = [...torso.slice(seeing, torso.length - replaced), ...(plan.critic ?? plan.head)].map((layer) =>
    batchNorm && layer.kind === 'dense' ? { ...layer, batchNorm } : layer,
  )
  return {
    ...acting,
    heads: ['mean', 'logStd'].map((head) => ({ name: head, layers: plan.head, size, gain })),
    vectors: [],
    critics: {
      input: [observationSpace.low.length + size],
      parts: [...parts, { name, shape: [size], layers: [] }],
      torso: [],
      heads: ['q1', 'q2'].map((head) => ({ name: head, layers, size: 1, gain: 1 })),
      vectors: [{ name: 'logTemperature', size: 1, initial: logTemperature }],
    },
  }
}

/** The bounds of an action's numbers. Throws GrapevineError `action_space` where there are choices, or numbers without bounds. */
export function requireBounds(space: Space): BoxSpace {
  if (space.kind === 'box' && actionBounds(space).every((bounds) => bounds !== null)) return space
  const problem =
    space.kind === 'box'
      ? 'continuous actions of this environment have no bounds; give its action space finite ones, or use ppo'
      : 'actions of this environment are discrete; use ppo or apex (Ape-X)'
  throw new GrapevineError('action_space', 'local', `sac needs bounded continuous actions, and ${problem}.`)
}

/** Throws GrapevineError `network_mismatch` unless the network has what SAC needs for such observations, and actions of `width` numbers. */
export function requireCritics(network: EngineNetwork, observationSize: number, width: number): Critics {
  requireOutput(network, 'mean', width)
  requireOutput(network, 'logStd', width)
  const { critics = null } = layout(network.spec)
  const fits =
    critics !== null &&
    critics.inputSize === observationSize + width &&
    critics.parts.at(-1)?.size === width &&
    String(critics.outputs.map(({ name, size }) => `${name} ${size}`)) === 'q1 1,q2 1,logTemperature 1'
  if (fits && network.critics !== null) return network.critics
  throw new GrapevineError(
    'network_mismatch',
    'local',
    `The network needs the critics q1 and q2 of an observation and an action here, and their logTemperature; leave ${assignedName('network')} out for sac.`,
  )
}

/** The number of actions. Throws GrapevineError `action_space` where they are continuous, or several choices and numbers at once. */
export function requireDiscrete(space: Space): number {
  if (space.kind === 'discrete') return space.n
  const are = space.kind === 'box' ? 'are continuous' : 'are multi-discrete or mixed'
  throw new GrapevineError(
    'action_space',
    'local',
    `apex chooses among a number of actions, and those of this environment ${are}; use an actor-critic algorithm such as a2c.`,
  )
}
