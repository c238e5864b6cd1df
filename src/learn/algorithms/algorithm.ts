/**
 * What an algorithm is to the learner: it owns a replica (parameters, target, optimiser) and its environments, and turns experience into
 * updates of that replica. Between two calls of `iterate` its arenas may be read and added to.
 *
 *   const iteration = algorithm.iterate(stepsBehindSchedules, rateFactor)
 *   version += iteration.updates
 */

import type { Arena, Engine, EngineNetwork } from '../../engines/engine.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { Progress } from '../../ports/learner.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { ActorThreads } from '../collect/actors.ts'
import type { Episodes } from '../collect/episodes.ts'
import type { Remaking } from '../collect/sized-rollouts.ts'
import type { Sharing } from '../sharing/sharing.ts'
import type { StateFields } from '../state.ts'
import type { GroupAlgorithm } from './together.ts'
import type { Iteration, UpdateStep } from './update.ts'

/** What an algorithm is built from. */
export interface AlgorithmContext {
  /** Its hyperparameters are valid and complete. */
  readonly settings: LearnerSettings
  readonly engine: Engine
  /** Threads for actors; null: actors run in the learner's own. */
  readonly threads: ActorThreads | null
  /** `count` environments of the run, wrapped, as one vector of `count` rows per agent. */
  makeEnvironments(count: number): WrappedVector
  /** For an algorithm that changes their number. */
  readonly remaking: Remaking
  /** The optimiser of its definition, on `parameters`, with the run's schedule. */
  makeUpdateStep(network: EngineNetwork, parameters: Arena): UpdateStep
}

export interface Algorithm {
  readonly network: EngineNetwork
  readonly parameters: Arena
  /** Target network of value-based algorithms. */
  readonly target: Arena | null
  /** The one that moves the parameters. */
  readonly update: UpdateStep
  /** Steps and episodes of this peer. */
  readonly episodes: Episodes
  /** What it does with other peers' experience; absent or null: nothing. */
  readonly sharing?: Sharing | null
  /** Absent or null: it cannot average gradients. */
  readonly group?: GroupAlgorithm | null
  /** Crashes and hangs of its actor threads; null without threads. */
  readonly actors?: Progress['actors']
  /** What hindsight replay has found wrong with the rewards. */
  readonly goalWarning?: Progress['goalWarning']
  /** Collects what the next updates need and takes them; a bad update changes nothing. `steps`: environment steps behind the schedules; `rateFactor`: of the learning rate. */
  iterate(steps: number, rateFactor: number): Iteration
  /** Makes its rollouts and batches so many times smaller than its hyper-parameters say, from the next one on; absent: it cannot. */
  shrink?(times: number, batchTimes: number): void
  /** Takes complete hyperparameters that differ only in `mutable` ones, from the next iteration on; absent: its definition has no `search`. */
  tune?(hyperparameters: LearnerSettings['algorithm']['hyperparameters']): void
  /** Named statistics of the last update (`train/policy_loss`, ...), as Stable-Baselines3 names them; a fresh object. */
  statistics(): Record<string, number>
  /** All that changes beside parameters, target, optimiser and episodes; `replay`: the replay memory as well. */
  state(fields: StateFields, replay: boolean): void
  dispose(): void
}
