/**
 * IMPALA [Espeholt et al. 2018, arXiv 1802.01561]. Actors collect rollouts with policies that are a few updates old, and V-trace corrects
 * for that lag. Each rollout gives one optimiser step on policy loss + value loss - entropy bonus. The paper sums its losses over the
 * rollout, whereas these are means. Gradients here are therefore smaller by a factor of the number of samples, so the paper's learning
 * rate, optimiser epsilon and gradient clipping do not carry over unchanged.
 *
 * The network needs the outputs `logits` (or `mean` and `logStd`) and `value`. A rollout more than `maxPolicyLag` updates old is dropped
 * and counted. An update whose loss or gradient is not finite is skipped and reported.
 */

import type { Arena, EngineNetwork } from '../../../engines/engine.ts'
import type { Space } from '../../../envs/contract/types.ts'
import type { Progress } from '../../../ports/learner.ts'
import { exp } from '../../../util/maths.ts'
import { sumOf } from '../../../util/numbers.ts'
import { experienceShape } from '../../collect/collector.ts'
import { Episodes } from '../../collect/episodes.ts'
import type { Experience, ExperienceSource } from '../../collect/experience.ts'
import { LagWindow } from '../../collect/policy-lag.ts'
import { ofPresent, standardisePresent } from '../../maths/absent.ts'
import { discountsOf, explainedVariance, type Trajectory } from '../../maths/returns.ts'
import { vtrace } from '../../maths/vtrace.ts'
import { createPolicyHead, forbidChoices, requireOutput } from '../../networks/policy-head.ts'
import { ForeignRollouts } from '../../sharing/foreign-rollouts.ts'
import { requireSharedScale } from '../../sharing/sharing.ts'
import type { StateFields } from '../../state.ts'
import { ActorCriticLoss } from '../actor-critic-loss.ts'
import { createActors } from '../actors.ts'
import type { Algorithm, AlgorithmContext } from '../algorithm.ts'
import { withDefaults } from '../rules.ts'
import { Sequences } from '../sequences.ts'
import type { Iteration, UpdateStep } from '../update.ts'
import { plan } from './actor.ts'
import { HYPERPARAMETERS, type Hyperparameters } from './hyperparameters.ts'

export class Impala implements Algorithm {
  readonly network: EngineNetwork
  readonly parameters: Arena
  readonly target = null
  readonly update: UpdateStep
  readonly episodes: Episodes
  readonly sharing: ForeignRollouts | null
  readonly #settings: Hyperparameters
  readonly #actionSpace: Space
  readonly #gradient: Arena
  readonly #source: ExperienceSource
  /** The current rollout as V-trace reads it: copies of its rewards and episode ends, and values under the current parameters. */
  readonly #trajectory: Trajectory
  /** Null if the network is not recurrent. */
  readonly #sequences: Sequences | null
  readonly #loss: ActorCriticLoss
  /** The current rollout's flags for absent agents. Null for a single-agent environment. */
  readonly #absent: Uint8Array | null
  readonly #logRhos: Float32Array
  readonly #targets: Float32Array
  readonly #advantages: Float32Array
  readonly #lags = new LagWindow()
  #approximateKl = 0
  #version = 0
  #dropped = 0

  constructor(context: AlgorithmContext) {
    const { settings, threads, makeEnvironments, makeUpdateStep } = context
    const own = withDefaults(HYPERPARAMETERS, settings.algorithm.hyperparameters)
    const environment = makeEnvironments(own.environments)
    const shape = experienceShape(environment, own.rolloutLength, settings.network)
    const rows = shape.steps * shape.environments
    this.#settings = own
    this.#actionSpace = environment.actionSpace
    const { experienceShare: share = 0 } = settings
    if (share !== 0) requireSharedScale(environment.moments)
    this.sharing = share === 0 ? null : new ForeignRollouts({ shape, actionSpace: this.#actionSpace, share, maxLag: own.maxPolicyLag })
    const { network, source } = createActors(context, plan(settings), { environment, rows, lag: own.inlineLag })
    this.network = network
    this.#source = source
    this.parameters = this.network.allocate()
    this.#gradient = this.network.allocate()
    this.update = makeUpdateStep(this.network, this.parameters)
    requireOutput(this.network, 'value', 1)
    this.#sequences = Sequences.of(this.network, rows)
    this.#loss = new ActorCriticLoss(this.network, createPolicyHead(this.network, environment.actionSpace), rows, own)
    this.episodes = new Episodes((threads?.count ?? 1) * shape.environments, settings.threshold)
    this.#trajectory = {
      steps: shape.steps,
      environments: shape.environments,
      rewards: new Float32Array(rows),
      discounts: new Float32Array(rows),
      truncated: new Uint8Array(rows),
      values: new Float32Array(rows),
      nextValues: new Float32Array(rows),
    }
    this.#absent = shape.agents === undefined ? null : new Uint8Array(rows)
    this.#logRhos = new Float32Array(rows)
    this.#targets = new Float32Array(rows)
    this.#advantages = new Float32Array(rows)
  }

  get actors(): Progress['actors'] {
    return this.#source.faults
  }

  /**
   * Takes one rollout and updates on it, then updates on any rollouts from other peers that are due. May return without an update if no
   * rollout arrives in time.
   */
  iterate(steps: number, rateFactor: number): Iteration {
    const iteration = this.update.begin(steps, rateFactor)
    this.#source.publish(this.parameters, this.#version)
    const experience = this.#source.take()
    if (experience === null) return iteration
    this.#learn(experience)
    for (let foreign = this.sharing?.next(); foreign; foreign = this.sharing?.next()) this.#descend(foreign)
    return iteration
  }

  #learn(experience: Experience): void {
    this.#record(experience)
    const lag = this.#version - experience.version
    if (lag > this.#settings.maxPolicyLag) {
      this.#dropped++
    } else {
      this.#lags.add(lag)
      this.sharing?.saw(experience)
      this.#descend(experience)
    }
    this.#source.release()
  }

  statistics(): Record<string, number> {
    const statistics: Record<string, number> = {
      ...this.update.statistics(),
      'train/explained_variance': explainedVariance(
        ofPresent(this.#trajectory.values, this.#absent),
        ofPresent(this.#targets, this.#absent),
      ),
      'train/approx_kl': this.#approximateKl,
      'train/policy_lag': this.#lags.mean,
      'train/policy_lag_max': this.#lags.max,
      'train/dropped_rollouts': this.#dropped,
    }
    this.#loss.describe(statistics)
    this.#source.describe(statistics)
    this.sharing?.describe(statistics)
    return statistics
  }

  state(fields: StateFields): void {
    fields.numbers(
      'counters',
      () => [this.#version, this.#dropped],
      ([version, dropped]) => {
        this.#version = version!
        this.#dropped = dropped!
      },
    )
    this.#lags.state(fields)
    if (this.#source.state(fields)) this.episodes.runningState(fields)
  }

  dispose(): void {
    this.#source.stop()
    this.network.dispose()
  }

  #record({ firstRow, fresh, shape, steps, actions }: Experience): void {
    this.episodes.signs.noteActions(actions, this.#actionSpace)
    if (fresh) this.episodes.forget(firstRow, shape.environments)
    for (const { rawRewards, out, team, finalInfo } of steps)
      this.episodes.recordFrom(firstRow, rawRewards, out.terminated, out.truncated, team, finalInfo)
  }

  #descend(experience: Experience): void {
    const { network, parameters } = this
    const { normaliseAdvantages } = this.#settings
    const { observations, actions, masks } = experience
    const rows = this.#logRhos.length

    this.#valueEnds(experience)
    network.forward(parameters, observations, rows, this.#sequences?.whole(experience))
    forbidChoices(network, masks)
    this.#loss.score(actions)
    this.#complete(experience)
    vtrace(this.#trajectory, this.#logRhos, this.#settings, this.#targets, this.#advantages)
    if (normaliseAdvantages) standardisePresent(this.#advantages, this.#absent)
    if (!this.#loss.differentiate(actions, this.#advantages, this.#targets, this.#absent)) {
      this.update.skip(this.#loss.badTerms())
      return
    }
    network.backward(parameters, observations, rows, this.#gradient)
    if (!this.update.apply(this.#gradient)) return
    this.#version++
    this.sharing?.updated()
  }

  /**
   * Computes bootstrap values under the current parameters: for the observations after the last step, and for the final observations of
   * truncated episodes.
   */
  #valueEnds(experience: Experience): void {
    const { lastObservations, finalObservations, truncated, shape } = experience
    const { network, parameters } = this
    const { nextValues } = this.#trajectory
    const count = shape.environments
    const remembered = this.#sequences?.ends(parameters, experience)
    network.forward(parameters, lastObservations, count, remembered?.last)
    nextValues.set(network.output('value'), nextValues.length - count)
    const finals = sumOf(truncated)
    if (finals === 0) return
    network.forward(parameters, finalObservations.subarray(0, finals * shape.observationSize), finals, remembered?.finals)
    const values = network.output('value')
    for (let i = 0, final = 0; i < truncated.length; i++) if (truncated[i] === 1) nextValues[i] = values[final++]!
  }

  /** Fills in the rest of the trajectory from the last forward pass, and the log ratios of the current policy to the behaviour policy. */
  #complete({ rewards, terminated, truncated, absent, logProbs, shape }: Experience): void {
    const trajectory = this.#trajectory
    const { values, nextValues } = trajectory
    const rows = values.length
    const count = shape.environments
    trajectory.rewards.set(rewards)
    trajectory.truncated.set(truncated)
    if (absent !== null) this.#absent?.set(absent)
    discountsOf(terminated, this.#settings.gamma, trajectory.discounts)
    values.set(this.network.output('value'))
    for (let i = 0; i + count < rows; i++) if (truncated[i] !== 1) nextValues[i] = values[i + count]!
    let divergence = 0
    let present = 0
    for (let i = 0; i < rows; i++) {
      const logRho = this.#loss.logProbs[i]! - logProbs[i]!
      this.#logRhos[i] = logRho
      if (absent?.[i] === 1) continue
      present++
      divergence += exp(logRho) - 1 - logRho
    }
    // The low-variance estimate of KL(behaviour policy, current policy). [Schulman, "Approximating KL divergence"]
    this.#approximateKl = divergence / Math.max(1, present)
  }
}
