/**
 * Asynchronous advantage actor-critic [Mnih et al. 2016, arXiv 1602.01783]. Each worker has its own environments. It copies the shared
 * parameters, computes a gradient on the copy, and applies that gradient to the current shared parameters without a lock (Hogwild), using
 * one shared RMSprop state. The network needs the outputs `logits` (or `mean` and `logStd`) and `value`. An update whose loss or gradient
 * is not finite is skipped and reported.
 *
 * With actor threads, each thread is a worker and runs freely during `iterate`; between calls, a gate keeps the threads away from the
 * shared parameters. Without threads, `workers` workers take turns in a seeded random order, each applying the gradient from its previous
 * turn. That reproduces the effect of stale gradients, and the same seeds give the same learning curve.
 */

import { type Arena, copyArena, type EngineNetwork } from '../../../engines/engine.ts'
import type { WrappedVector } from '../../../envs/wrappers/wrap.ts'
import type { Progress } from '../../../ports/learner.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import { type SeededRandom, seededRandom } from '../../../util/random.ts'
import { requireNoMoments, requireShared } from '../../collect/actors.ts'
import { Episodes } from '../../collect/episodes.ts'
import { LagWindow } from '../../collect/policy-lag.ts'
import { createPolicyHead, requireOutput } from '../../networks/policy-head.ts'
import { arenaField, numberField, randomField, type StateFields } from '../../state.ts'
import { ActorCriticWorker } from '../actor-critic-worker.ts'
import type { Algorithm, AlgorithmContext } from '../algorithm.ts'
import { withDefaults } from '../rules.ts'
import type { Iteration, UpdateStep } from '../update.ts'
import { HYPERPARAMETERS, type Hyperparameters } from './hyperparameters.ts'
import { type A3CWorkers, ThreadedWorkers } from './threads.ts'

export class A3C implements Algorithm {
  readonly network: EngineNetwork
  readonly parameters: Arena
  readonly target = null
  readonly episodes: Episodes
  readonly update: UpdateStep
  readonly #workers: A3CWorkers

  constructor({ settings, engine, threads, makeEnvironments, makeUpdateStep }: AlgorithmContext) {
    const own = withDefaults(HYPERPARAMETERS, settings.algorithm.hyperparameters)
    if (threads === null) {
      const environments = Array.from({ length: own.workers }, () => makeEnvironments(own.environments))
      const count = environments[0]!.count
      this.network = engine.build(settings.network, count * own.rolloutLength)
      this.parameters = this.network.allocate()
      this.update = makeUpdateStep(this.network, this.parameters)
      this.episodes = new Episodes(own.workers * count, settings.threshold)
      this.#workers = new InlineWorkers(own, settings, environments, this)
    } else {
      const environment = makeEnvironments(own.environments)
      // This instance was needed only for its spaces and wrappers. The threads create their own environments.
      environment.close()
      requireNoMoments(environment.moments)
      const shared = requireShared(engine)
      const network = shared.build(settings.network, 1)
      requireOutput(network, 'value', 1)
      createPolicyHead(network, environment.actionSpace)
      this.network = network
      this.parameters = network.allocate()
      this.update = makeUpdateStep(this.network, this.parameters)
      this.episodes = new Episodes(0, settings.threshold)
      this.#workers = new ThreadedWorkers(threads, settings, shared.memory, network, this)
    }
  }

  get actors(): Progress['actors'] {
    return this.#workers.faults
  }

  iterate(steps: number, rateFactor: number): Iteration {
    const iteration = this.update.begin(steps, rateFactor)
    this.#workers.run()
    return iteration
  }

  statistics(): Record<string, number> {
    const statistics = this.update.statistics()
    this.#workers.describe(statistics)
    return statistics
  }

  state(fields: StateFields): void {
    this.#workers.state(fields)
  }

  dispose(): void {
    this.#workers.stop()
    this.network.dispose()
  }
}

/** A worker that runs in the learner's thread. `pending` is true if the gradient from its last turn has yet to be applied. */
interface Turn {
  readonly worker: ActorCriticWorker
  readonly copy: Arena
  pending: boolean
  /** The total number of updates, by all workers, when the copy was taken. */
  version: number
}

class InlineWorkers implements A3CWorkers {
  readonly faults = null
  readonly #turns: readonly Turn[]
  readonly #order: SeededRandom
  readonly #shared: A3C
  readonly #lags = new LagWindow()
  #last: ActorCriticWorker
  #updates = 0

  constructor(own: Hyperparameters, settings: LearnerSettings, environments: readonly WrappedVector[], shared: A3C) {
    const { network, episodes } = shared
    this.#shared = shared
    this.#order = seededRandom(settings.actorSeed, 'turns')
    this.#turns = environments.map((environment, i) => {
      const first = i * environment.count
      const record: Episodes['record'] = (rewards, terminated, truncated, team, finalInfo) =>
        episodes.recordFrom(first, rewards, terminated, truncated, team, finalInfo)
      const random = seededRandom(settings.actorSeed, 'actions', i)
      const seed = settings.actorSeed + first
      const worker = ActorCriticWorker.of(own, { environment, network, episodes: { record, signs: episodes.signs }, random, seed })
      return { worker, copy: network.allocate(), pending: false, version: 0 }
    })
    this.#last = this.#turns[0]!.worker
  }

  run(): void {
    const { iteration } = this.#shared.update
    while (iteration.updates === 0 && iteration.bad === null) this.#turn(this.#turns[this.#order.below(this.#turns.length)]!)
  }

  describe(statistics: Record<string, number>): void {
    this.#last.describe(statistics)
    statistics['train/policy_lag'] = this.#lags.mean
    statistics['train/policy_lag_max'] = this.#lags.max
  }

  state(fields: StateFields): void {
    // A state without this field was saved by a learner whose workers were threads.
    if (fields.restoring && !fields.has('order')) return
    randomField(fields, 'order', this.#order)
    this.#lags.state(fields)
    this.#updates = numberField(fields, 'updates', this.#updates)
    let goesOn = true
    for (const [i, turn] of this.#turns.entries()) goesOn = this.#turnState(fields.under(String(i)), turn) && goesOn
    if (goesOn) this.#shared.episodes.runningState(fields)
  }

  #turnState(fields: StateFields, turn: Turn): boolean {
    fields.numbers(
      'turn',
      () => [turn.pending ? 1 : 0, turn.version],
      ([pending, version]) => {
        turn.pending = pending === 1
        turn.version = version!
      },
    )
    arenaField(fields, 'gradient', this.#shared.network, turn.worker.gradient)
    return turn.worker.rollout.state(fields)
  }

  stop(): void {
    for (const { worker } of this.#turns) worker.rollout.dispose()
  }

  /** Applies the gradient from the worker's last turn, then computes a new one on a copy of the current parameters. */
  #turn(turn: Turn): void {
    const { update, parameters } = this.#shared
    const { worker, copy } = turn
    if (turn.pending && update.apply(worker.gradient)) this.#lags.add(this.#updates++ - turn.version)
    copyArena(copy, parameters)
    turn.version = this.#updates
    worker.rollout.collect(copy)
    turn.pending = worker.differentiate(copy)
    this.#last = worker
    if (!turn.pending) update.skip(worker.loss.badTerms())
  }
}
