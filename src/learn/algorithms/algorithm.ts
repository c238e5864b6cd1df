/**
 * The interface between the learner and an algorithm. An algorithm owns a replica, which is this peer's copy of the model (parameters,
 * target network, optimiser), and its environments, and turns experience into updates of that replica. Between two calls of `iterate`, the
 * learner may read and change the buffers (arenas) that hold the parameters.
 *
 *     const iteration = algorithm.iterate(scheduleSteps, rateFactor)
 *     version += iteration.updates
 */

import type { Arena, Engine, EngineNetwork } from '../../engines/engine.ts'
import type { Warn } from '../../envs/contract/types.ts'
import type { RunningMoments } from '../../envs/wrappers/moments.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { Progress } from '../../ports/learner.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { ActorThreads } from '../collect/actors.ts'
import type { Episodes } from '../collect/episodes.ts'
import type { LaggingActor, Overlap } from '../collect/lagging-actor.ts'
import type { Remaking } from '../collect/sized-rollouts.ts'
import type { Sharing } from '../sharing/sharing.ts'
import type { Sizer } from '../sizes/sizer.ts'
import type { StateFields } from '../state.ts'
import type { GroupAlgorithm } from './reducing.ts'
import type { Iteration, UpdateStep } from './update.ts'

/** What an algorithm is built from. */
export interface AlgorithmContext {
  /** The hyperparameters in these settings are validated and complete. */
  readonly settings: LearnerSettings
  readonly engine: Engine
  /** The threads for actors, or null if actors run in the learner's thread. */
  readonly threads: ActorThreads | null
  /** `count` environments of the run, wrapped, as one vector of `count` rows per agent. */
  makeEnvironments(count: number): WrappedVector
  /**
   * Reports a value from an actor thread's environment that is far outside its usual range. The message must continue a sentence whose
   * subject is the environment.
   */
  readonly warn: Warn
  /** Recreates the environments, for an algorithm that changes their number. */
  readonly remaking: Remaking
  readonly overlap: Overlap
  /** Gives the rollout and minibatch sizes of each iteration, for an algorithm whose sizes depend on the budget and the hardware. */
  readonly sizer: Sizer
  /** Creates the optimiser that the algorithm's definition names, for `parameters`, with the run's learning rate schedule. */
  makeUpdateStep(network: EngineNetwork, parameters: Arena): UpdateStep
}

export interface NormalisedCritic {
  /** The normalisers whose statistics give the units of the critic's last layer. Empty if that layer is never rescaled. */
  readonly normalisers: readonly RunningMoments[]
  /** Runs `merge`, which changes those statistics, and rescales the last layer so that its values stay the same. */
  keepValues(merge: () => void): void
}

export interface Algorithm {
  readonly network: EngineNetwork
  readonly parameters: Arena
  /** Target network of value-based algorithms. */
  readonly target: Arena | null
  /** The optimiser step that updates `parameters`. */
  readonly update: UpdateStep
  /** Steps and episodes of this peer. */
  readonly episodes: Episodes
  /** How the algorithm uses other peers' experience. Absent or null if it does not. */
  readonly sharing?: Sharing | null
  /** How the algorithm averages gradients with a group of peers at every update. Absent or null if it cannot. */
  readonly group?: GroupAlgorithm | null
  /** Collects the next rollout during the update. Absent or null unless the hyperparameter `policyLag` is 1. */
  readonly actor?: LaggingActor | null
  /** Normalises the critic's targets. Absent or null if nothing does. */
  readonly critic?: NormalisedCritic | null
  /** The crashes and hangs of the algorithm's actor threads. Null without such threads. */
  readonly actors?: Progress['actors']
  /** A problem that hindsight replay has found with the environment's rewards. */
  readonly goalWarning?: Progress['goalWarning']
  /**
   * Collects experience and makes the next updates. An update that is not finite changes nothing. `steps` is the position of the schedules
   * in environment steps, and `rateFactor` multiplies the learning rate.
   */
  iterate(steps: number, rateFactor: number): Iteration
  /**
   * From the next iteration on, divides the configured rollout size by `times` and the batch size by `batchTimes`. Absent if unsupported.
   */
  shrink?(times: number, batchTimes: number): void
  /**
   * Applies a complete set of hyperparameters from the next iteration on. Only `mutable` ones may have changed. Absent if the algorithm's
   * definition has no `search`.
   */
  tune?(hyperparameters: LearnerSettings['algorithm']['hyperparameters']): void
  /** A new object with the statistics of the last update, under Stable-Baselines3's names (`train/policy_loss`, ...). */
  statistics(): Record<string, number>
  /** Called after averaging with other peers has added `delta` [parameterCount] to the parameters. */
  mixed?(delta: Float32Array): void
  /** Saves or restores all state other than parameters, target network, optimiser and episodes. `replay` includes the replay buffer. */
  state(fields: StateFields, replay: boolean): void
  dispose(): void
}
