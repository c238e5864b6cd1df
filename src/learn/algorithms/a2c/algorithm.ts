/**
 * Advantage actor-critic, synchronous [Mnih et al. 2016, arXiv 1602.01783]: every update takes a short rollout from a vector of environments,
 * n-step returns or generalised advantages, and one optimiser step on policy loss + value loss - entropy bonus, averaged over the rollout.
 * Needs the outputs `logits` (or `mean` and `logStd`) and `value`. An update whose loss or gradient is not finite is skipped and named.
 */

import type { Arena, EngineNetwork } from '../../../engines/engine.ts'
import { seededRandom } from '../../../util/random.ts'
import { Episodes } from '../../collect/episodes.ts'
import { SharedRollouts } from '../../sharing/shared-rollouts.ts'
import type { StateFields } from '../../state.ts'
import { ActorCriticWorker, actorCriticRows } from '../actor-critic-worker.ts'
import type { Algorithm, AlgorithmContext } from '../algorithm.ts'
import { withDefaults } from '../rules.ts'
import type { Iteration, UpdateStep } from '../update.ts'
import { HYPERPARAMETERS } from './hyperparameters.ts'

/** Iterations after which a part of a shared rollout is dropped. Updates are small, and some thirty pass while a lost message is requested again. */
const MAX_PART_LAG = 32

export class A2C implements Algorithm {
  readonly network: EngineNetwork
  readonly parameters: Arena
  readonly target = null
  readonly update: UpdateStep
  readonly episodes: Episodes
  readonly sharing: SharedRollouts | null
  readonly #worker: ActorCriticWorker

  constructor({ settings, engine, makeEnvironments, makeUpdateStep }: AlgorithmContext) {
    const own = withDefaults(HYPERPARAMETERS, settings.algorithm.hyperparameters)
    const environment = makeEnvironments(own.environments)
    this.network = engine.build(settings.network, actorCriticRows(environment, own))
    this.parameters = this.network.allocate()
    this.update = makeUpdateStep(this.network, this.parameters)
    this.episodes = new Episodes(environment.count, settings.threshold)
    const acting = {
      environment,
      network: this.network,
      episodes: this.episodes,
      random: seededRandom(settings.actorSeed, 'actions'),
      seed: settings.actorSeed,
    }
    this.sharing = SharedRollouts.of(settings, {
      ...acting,
      length: own.rolloutLength,
      gamma: own.gamma,
      maxRows: actorCriticRows(environment, own),
      maxLag: MAX_PART_LAG,
    })
    this.#worker = new ActorCriticWorker({ ...acting, settings: own, rollout: this.sharing })
  }

  iterate(steps: number, rateFactor: number): Iteration {
    const iteration = this.update.begin(steps, rateFactor)
    const { rollout, gradient, loss } = this.#worker
    const complete = rollout.collect(this.parameters, steps)
    iteration.othersSteps = rollout.othersSteps
    if (!complete) return iteration
    if (this.#worker.differentiate(this.parameters)) this.update.apply(gradient)
    else this.update.skip(loss.badTerms())
    return iteration
  }

  tune(hyperparameters: object): void {
    this.#worker.tune(hyperparameters)
  }

  statistics(): Record<string, number> {
    const statistics = this.update.statistics()
    this.#worker.describe(statistics)
    this.sharing?.describe(statistics)
    return statistics
  }

  state(fields: StateFields): void {
    if (this.#worker.state(fields)) this.episodes.runningState(fields)
  }

  dispose(): void {
    this.#worker.dispose()
    this.network.dispose()
  }
}
