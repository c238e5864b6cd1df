/**
 * Builds a network spec (input shape, heads, and parameter vectors such as `logStd`) from a plan of layers, for one algorithm and one
 * environment's spaces.
 */

import type { Critics, EngineNetwork } from '../../engines/engine.ts'
import { layout } from '../../engines/layout/layout.ts'
import type { BoxSpace, Space } from '../../envs/contract/types.ts'
import { actionBounds } from '../../envs/wrappers/actions.ts'
import type { LayerSpec, NetworkSpec } from '../../ports/model.ts'
import { assignedName } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { networkInput, sharingCameras } from './pictures.ts'
import { POLICY_GAIN, policyOutputs, requireOutput } from './policy-head.ts'
import { withActions, withRows } from './tables.ts'

/** The part of a network that a preset chooses. */
export interface NetworkPlan {
  /** Layers that all heads share. */
  readonly torso: readonly LayerSpec[]
  /** Layers that each head has of its own. */
  readonly head: readonly LayerSpec[]
  /** Layers that the critic uses instead of `head`. If `head` is empty, the critic uses them instead of the torso's dense layers. */
  readonly critic?: readonly LayerSpec[]
  /** The layers that each image passes through before the torso. By default they are chosen for its size. */
  readonly pictures?: readonly LayerSpec[]
  /** The units of a recurrent layer (GRU) between torso and heads, for actor-critic algorithms. None by default. */
  readonly memory?: number
  /** The initial log standard deviation of continuous actions, for actor-critic algorithms. Default 0. */
  readonly logStd?: number
  /** The gain of the initial weights of the outputs for values, advantages and Q values. Default 1. */
  readonly valueGain?: number
  /** For SAC's critics. By default they have no batch normalisation, and the entropy coefficient starts at 1. */
  readonly critics?: { readonly batchNorm: boolean; readonly logTemperature: number }
}

/** The hidden layers of a value head that has parts of its own and would have no hidden layer, and so be linear in those parts. */
const PRIVILEGED_CRITIC: readonly LayerSpec[] = [64, 64].map((units) => ({ kind: 'dense', units, activation: 'tanh' }))

/**
 * Policy and value heads for actor-critic algorithms. The outputs are `logits` for discrete actions, `mean` and the vector `logStd` for
 * continuous ones, and `value`.
 */
export function actorCriticNetwork(plan: NetworkPlan, observationSpace: BoxSpace, actionSpace: Space): NetworkSpec {
  const shared = plan.critic && plan.head.length === 0 ? plan.torso.findLastIndex(({ kind }) => kind === 'conv') + 1 : plan.torso.length
  const policy = policyOutputs(actionSpace, [...plan.torso.slice(shared), ...plan.head], plan.logStd)
  const input = networkInput(observationSpace, plan.torso.slice(0, shared), plan.pictures)
  const heads = policy.heads.map((head) => withRows(head, input.parts, actionSpace))
  const critic = plan.head.length === 0 && input.parts?.some(({ isCriticOnly }) => isCriticOnly) ? PRIVILEGED_CRITIC : plan.head
  return {
    ...input,
    ...(plan.memory === undefined ? {} : { memory: plan.memory }),
    heads: [...heads, { name: 'value', layers: plan.critic ?? critic, size: 1, gain: plan.valueGain ?? 1 }],
    vectors: policy.vectors,
  }
}

/** Dueling heads for value-based algorithms: outputs `value` and `advantage`. Throws `action_space` where actions are continuous. */
export function duelingNetwork(plan: NetworkPlan, observationSpace: BoxSpace, actionSpace: Space): NetworkSpec {
  const input = networkInput(observationSpace, plan.torso, plan.pictures)
  const { head: layers, valueGain: gain = 1 } = plan
  const advantage = { name: 'advantage', layers, size: requireDiscrete(actionSpace), gain }
  return {
    ...input,
    heads: [{ name: 'value', layers, size: 1, gain }, withRows(advantage, input.parts, actionSpace)],
    vectors: [],
  }
}

/**
 * SAC's network. The actor's outputs `mean` and `logStd` both depend on the observation. The twin critics `q1` and `q2` each have their own
 * layers of the same form as the actor's. They read camera images through the actor's encoder, and share a grid's convolutions with each
 * other. `logTemperature` is stored with the critics. Throws `action_space` unless the actions are continuous and bounded.
 */
export function softActorCriticNetwork(plan: NetworkPlan, observationSpace: BoxSpace, actionSpace: Space): NetworkSpec {
  const size = requireBounds(actionSpace).low.length
  const acting = networkInput(observationSpace, plan.torso, plan.pictures)
  const { input, torso } = acting
  const seeing = torso.findLastIndex(({ kind }) => kind === 'conv') + 1
  const parts = sharingCameras(acting.parts ?? [{ name: 'observation', shape: input, layers: torso.slice(0, seeing) }], observationSpace)
  // The actor's torso holds the encoder of a single image, whose dense layer the critics do not repeat.
  const hidden = parts[0]!.isShared ? plan.torso.filter(({ kind }) => kind !== 'conv') : torso.slice(seeing)
  const name = parts.some((part) => part.name === 'action') ? 'actionTaken' : 'action'
  const gain = POLICY_GAIN
  const { batchNorm = false, logTemperature = 0 } = plan.critics ?? {}
  const replaced = plan.critic && plan.head.length === 0 ? plan.torso.length : 0
  const layers = [...hidden.slice(0, Math.max(0, hidden.length - replaced)), ...(plan.critic ?? plan.head)].map((layer) =>
    batchNorm && layer.kind === 'dense' ? { ...layer, batchNorm } : layer,
  )
  return {
    ...acting,
    heads: ['mean', 'logStd'].map((head) => withRows({ name: head, layers: plan.head, size, gain }, acting.parts, actionSpace)),
    vectors: [],
    critics: {
      input: [observationSpace.low.length + size],
      parts: [...parts.map((part) => withActions(part, actionSpace)), { name, shape: [size], layers: [] }],
      torso: [],
      heads: ['q1', 'q2'].map((head) => ({ name: head, layers, size: 1, gain: plan.valueGain ?? 1 })),
      vectors: [{ name: 'logTemperature', size: 1, initial: logTemperature }],
    },
  }
}

/** Returns `space` as a bounded box. Throws the GrapevineError `action_space` for discrete or unbounded actions. */
export function requireBounds(space: Space): BoxSpace {
  if (space.kind === 'box' && actionBounds(space).every((bounds) => bounds !== null)) return space
  const problem =
    space.kind === 'box'
      ? 'continuous actions of this environment have no bounds; give its action space finite ones, or use ppo'
      : 'actions of this environment are discrete; use ppo or apex (Ape-X), or declare an amount as a Box of floats and round it in the environment'
  throw new GrapevineError('action_space', 'local', `sac needs bounded continuous actions, and ${problem}.`)
}

/**
 * Returns the network's critics. Throws the GrapevineError `network_mismatch` unless the network has SAC's outputs and critics for these
 * observations and for actions of `width` values.
 */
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

/** The number of discrete actions. Throws the GrapevineError `action_space` for a continuous or composite action space. */
export function requireDiscrete(space: Space): number {
  if (space.kind === 'discrete') return space.n
  const are = space.kind === 'box' ? 'are continuous' : 'are multi-discrete or mixed'
  throw new GrapevineError(
    'action_space',
    'local',
    `DQN (apex) chooses among a number of actions, and those of this environment ${are}; use ppo, or sac for continuous actions.`,
  )
}
