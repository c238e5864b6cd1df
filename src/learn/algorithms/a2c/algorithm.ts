/**
 * Synchronous advantage actor-critic [Mnih et al. 2016, arXiv 1602.01783]. Each update takes a short rollout from a vector environment,
 * computes n-step returns or generalised advantages, and makes one optimiser step on policy loss + value loss - entropy bonus, averaged
 * over the rollout. The network needs the outputs `logits` (or `mean` and `logStd`) and `value`. An update whose loss or gradient is not
 * finite is skipped and reported.
 */

import type { Arena, EngineNetwork } from '../../../engines/engine.ts'
import { seededRandom } from '../../../util/random.ts'
import { CorrelatedNoise } from '../../collect/correlated-noise.ts'
import { Episodes } from '../../collect/episodes.ts'
import { LaggingActor } from '../../collect/lagging-actor.ts'
import { SizedRollouts } from '../../collect/sized-rollouts.ts'
import { ofPresent } from '../../maths/absent.ts'
import { createPolicyHead } from '../../networks/policy-head.ts'
import type { Sizer } from '../../sizes/sizer.ts'
import type { IterationSizes } from '../../sizes/sizes.ts'
import type { StateFields } from '../../state.ts'
import { ActorCriticWorker } from '../actor-critic-worker.ts'
import type { Algorithm, AlgorithmContext } from '../algorithm.ts'
import type { Assignment, GroupAlgorithm, Reducing } from '../reducing.ts'
import { withDefaults } from '../rules.ts'
import type { Iteration, UpdateStep } from '../update.ts'
import { HYPERPARAMETERS } from './hyperparameters.ts'

export class A2C implements Algorithm {
  readonly network: EngineNetwork
  readonly parameters: Arena
  readonly target = null
  readonly update: UpdateStep
  readonly episodes: Episodes
  readonly actor: LaggingActor | null
  readonly group: GroupAlgorithm
  readonly #rollouts: SizedRollouts
  readonly #sizer: Sizer
  readonly #worker: ActorCriticWorker

  constructor({ settings, engine, makeEnvironments, remaking, makeUpdateStep, overlap, sizer }: AlgorithmContext) {
    const own = withDefaults(HYPERPARAMETERS, settings.algorithm.hyperparameters)
    const environment = makeEnvironments(own.environments)
    const rows = sizer.stated.minibatch
    this.#sizer = sizer
    this.network = engine.build(settings.network, rows)
    this.parameters = this.network.allocate()
    this.update = makeUpdateStep(this.network, this.parameters)
    this.episodes = new Episodes(environment.count, settings.threshold)
    const acting = {
      noise: CorrelatedNoise.of(own, environment),
      environment,
      network: this.network,
      episodes: this.episodes,
      random: seededRandom(settings.actorSeed, 'actions'),
      seed: settings.actorSeed,
    }
    const sized = { ...acting, length: sizer.alone().fragment, gamma: own.gamma }
    const policy = createPolicyHead(this.network, environment.actionSpace)
    this.actor = own.policyLag === 1 ? new LaggingActor(engine, acting, overlap) : null
    this.#rollouts = new SizedRollouts({ ...sized, policy, actor: this.actor, tempo: overlap.tempo }, own.environments, remaking)
    this.#worker = new ActorCriticWorker(own, this.network, policy, this.#rollouts.next(sizer.alone()))
    const description = { steps: rows, updates: 1, exchanges: own.normaliseAdvantages ? 2 : 1 }
    this.group = { description, iterate: (steps, assignment) => this.#iterateInGroup(steps, assignment) }
  }

  *#iterateInGroup(steps: number, { sizes, inGroup, rateFactor }: Assignment): Reducing<Iteration> {
    const iteration = this.update.begin(steps, rateFactor)
    this.#collect(sizes, inGroup)
    const { rollout, gradient, loss } = this.#worker
    if (!(yield* this.#worker.differentiateInGroup(this.parameters))) this.update.skip(loss.badTerms())
    // A loss that is not finite makes all of this peer's shards skip the update. A group leaves such a peer out of the average.
    const { weight, sums } = yield* this.update.averaged(
      gradient,
      ofPresent(rollout.values, rollout.absent).length,
      Float64Array.of(loss.total),
    )
    if (weight > 0 && Number.isFinite(sums[0])) this.update.apply(gradient)
    else if (weight > 0) iteration.bad ??= 'loss'
    return iteration
  }

  iterate(steps: number, rateFactor: number): Iteration {
    const iteration = this.update.begin(steps, rateFactor)
    this.#collect(this.#sizer.alone(), false)
    const { gradient, loss } = this.#worker
    if (this.#worker.differentiate(this.parameters)) this.update.apply(gradient)
    else this.update.skip(loss.badTerms())
    return iteration
  }

  #collect(sizes: IterationSizes, inGroup: boolean): void {
    this.#rollouts.next(sizes)
    this.#worker.use(this.#rollouts.collect(this.parameters, inGroup))
  }

  tune(hyperparameters: object): void {
    this.#worker.tune(hyperparameters)
  }

  statistics(): Record<string, number> {
    const statistics = this.update.statistics()
    this.#worker.describe(statistics)
    return statistics
  }

  state(fields: StateFields): void {
    if (this.#worker.rollout.state(fields)) this.episodes.runningState(fields)
  }

  dispose(): void {
    this.#worker.rollout.dispose()
    this.actor?.dispose()
    this.network.dispose()
  }
}
