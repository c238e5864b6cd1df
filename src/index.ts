/** Grapevine as a library. These exports are stable within a major version; anything not exported here may change at any time. */

import { COMMON } from './learn/algorithms/rules.ts'
import { Episodes } from './learn/collect/episodes.ts'
import { Rollout } from './learn/collect/rollout.ts'
import { policyGradientLoss, valueLoss } from './learn/maths/losses.ts'
import { actorCriticNetwork } from './learn/networks/networks.ts'
import { createPolicyHead, forbidChoices } from './learn/networks/policy-head.ts'
import type { PeerFlags, SimulationFlags } from './library/choices.ts'
import type { EnvironmentLike } from './library/environments.ts'
import { type Peer, ProgramPeer } from './library/peer.ts'
import { Placement } from './library/placement.ts'
import type { TrainingChoices } from './library/simulate/options.ts'
import { type Simulated, simulateHere } from './library/simulate/simulate.ts'
import type { WithKnownKinds } from './sim/scenario-types.ts'
import type { SimulationHooks } from './sim/simulate.ts'
import { GrapevineError, usageError } from './util/errors.ts'
import { seededRandom } from './util/random.ts'

export type { PeerDaemon } from './daemon/contract.ts'
export type { NetworkContext } from './engines/own-models.ts'
export type { AsyncEnvironment, DeclaredSpace, OwnEnvironment } from './envs/contract/declared.ts'
export type {
  ActionMasks,
  AgentSteps,
  BoxSpace,
  CompositeSpace,
  Environment,
  EnvironmentSpec,
  Movers,
  ObservationPart,
  Opponent,
  ResetOptions,
  Space,
  StepResult,
  TeamRows,
  VectorBuffers,
  VectorEnvironment,
} from './envs/contract/types.ts'
export type { AgentSpaces } from './envs/loading/program/task.ts'
export type { EnvironmentFactory } from './envs/registry.ts'
export { listEnvironments, makeEnv, makeVectorEnv, registerEnv } from './envs/registry.ts'
export type { Algorithm, AlgorithmContext } from './learn/algorithms/algorithm.ts'
export type { AlgorithmDefinition } from './learn/algorithms/definition.ts'
export type { ValuesOf } from './learn/algorithms/rules.ts'
export { registerAlgorithm } from './learn/register-algorithm.ts'
export type { StateFields } from './learn/state.ts'
export type { Agent } from './library/agent.ts'
export { type CompareOptions, type Comparison, compare } from './library/compare.ts'
export type { EnvironmentLike } from './library/environments.ts'
export { evaluate, type Player, type TableOptions } from './library/evaluate.ts'
export type { EventNamed, Peer } from './library/peer.ts'
export type { EvaluatedPolicy, EvaluationChoice, ExportChoice, SaveOptions } from './library/results.ts'
export type { Rule } from './library/rules.ts'
export { loadPolicy, type ReplicaChoice } from './library/saved.ts'
export type { Simulated } from './library/simulate/simulate.ts'
export type { Statistics, TrainOptions } from './library/train/options.ts'
export type { EvaluateOptions, Summary, TrainedPolicy } from './library/train/policy.ts'
export { train } from './library/train/train.ts'
export type { PeerEvent, PeerState, PeerStatus } from './observe/events.ts'
export type { RoundOptions } from './peer/gossip/rule.ts'
export { registerStrategy } from './peer/gossip/snapshots/strategies/registry.ts'
export type { RunningStrategy, Strategy, StrategyContext } from './peer/gossip/snapshots/strategies/strategy.ts'
export { forAgent } from './policies/agent-policy.ts'
export type { ActionOf, ActOptions, FormsChoice, ObservationOf, Policy, PolicyFacts, PolicyOf } from './policy.ts'
export type { EvaluationRow, EvaluationTable } from './ports/evaluation-table.ts'
export type { InfoMetrics } from './ports/info.ts'
export type { Ranking } from './sim/compare/rankings.ts'
export type { FaultRecord, MissedFault } from './sim/faults.ts'
export type { SimulationWarning } from './sim/mishaps.ts'
export type { Curves } from './sim/recorder.ts'
export type { ScenarioFault } from './sim/scenario-types.ts'
export type { NodeEvent, SimulationHooks, SimulationResult, SimulationSummary } from './sim/simulate.ts'
export { GrapevineError }

type Dashed<Name> = Name extends `${infer First}${infer Rest}`
  ? `${First extends Lowercase<First> ? First : `-${Lowercase<First>}`}${Dashed<Rest>}`
  : Name

/** Accepts each option under its command-line name as well: `dataDir` or `data-dir`. */
type Named<Flags> = Flags & { readonly [Name in keyof Flags as Dashed<Name>]?: Flags[Name] }

/**
 * The flags of `grapevine start` (or `join`), spelled as `data-dir` or `dataDir`. A dashboard is served only if `http` is set.
 * @interface
 */
export type PeerChoices = Named<
  Omit<PeerFlags, 'env' | 'evalEnv'> & { readonly env?: EnvironmentLike; readonly evalEnv?: EnvironmentLike }
> & {
  /** The addresses or invite tokens of a run to join. Without them, a new run is created. */
  readonly join?: readonly string[]
}

/**
 * The flags of `grapevine simulate`, with a list of steps as `scenario`, and the environment, steps and hyperparameters of `train`.
 * @interface
 */
export type SimulationChoices<Env = unknown, Options = never> = Named<Omit<SimulationFlags, 'env'>> & TrainingChoices<Env, Options>

/**
 * Creates a peer in this program. Start it with `await peer.start()`, listen to events with `peer.on`, get the trained policy with
 * `peer.policy()`, and end with `await peer.stop()`.
 *
 * Throws a GrapevineError that lists every problem in `choices`. If the environment must first be loaded, `start` rejects with that error
 * instead. It also rejects if the peer cannot run.
 */
export function createPeer(choices: PeerChoices = {}): Peer {
  if (typeof choices !== 'object' || choices === null) {
    throw usageError(`createPeer takes an object of settings, such as { env: 'CartPole-v1' }, not ${choices}.`)
  }
  const { join } = choices
  if (join !== undefined && !(Array.isArray(join) && join.length > 0 && join.every((address) => typeof address === 'string'))) {
    throw usageError('join takes a list of addresses, or of invitations, as text; leave it out to create a new run.')
  }
  return new ProgramPeer(new Placement(choices))
}

/**
 * Simulates a swarm of real peers in this process, on virtual time. The same choices give the same result, bit for bit, on every machine.
 *
 *     const { policy, returns } = await simulate({ env: Shop, nodes: 4, steps: 10_000, learningRate: 1e-3, loss: 0.1 })
 *
 * Resolves with the summary, the policy, and curves that have one point for the start and one per round of averaging. Rejects with a
 * GrapevineError that lists every problem in `choices`, or with the learner's error if learning fails in `lockstep` mode, in which all
 * peers update and average in step.
 */
export function simulate<Env = unknown, Options = never, Kind extends string = string>(
  choices: SimulationChoices<Env, Options> & { readonly scenario?: WithKnownKinds<Kind> } = {},
  hooks: SimulationHooks = {},
): Promise<Simulated<Env>> {
  return simulateHere(choices as SimulationChoices<Env>, hooks)
}

/**
 * Maths for a custom algorithm. Each loss writes the gradient with respect to the network's outputs and returns the loss; arrays of the
 * wrong length throw `shape`. `seededRandom(seed)` is a generator that gives the same numbers on every machine.
 */
export const rl = { policyGradientLoss, valueLoss, seededRandom }

/**
 * Building blocks for a custom algorithm (`registerAlgorithm`). `COMMON` holds the definitions of the usual hyperparameters. `Rollout`
 * collects on-policy rollouts. A policy head samples actions and computes their log-probabilities, after `forbidChoices` has applied the
 * action masks.
 */
export const learning = {
  COMMON,
  actorCriticNetwork,
  createPolicyHead,
  forbidChoices,
  Episodes,
  Rollout,
}
