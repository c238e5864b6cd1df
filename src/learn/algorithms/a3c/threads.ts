/**
 * Runs A3C's workers in their own threads, directly on the learner's parameters. The learner opens a gate (a flag in shared memory) for
 * FREE_RUN_MS at a time. While the gate is closed, no worker touches the shared parameters, so the learner can copy, average and replace
 * them. Each thread runs `workFreely`.
 */

import type { OptimiserState } from '../../../engines/engine.ts'
import { rmspropSpec } from '../../../engines/optimisers.ts'
import type { WasmNetwork } from '../../../engines/wasm/network.ts'
import type { WasmEngine } from '../../../engines/wasm/wasm.ts'
import { drawSeed } from '../../../envs/contract/seeds.ts'
import type { Progress } from '../../../ports/learner.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import { seededRandom } from '../../../util/random.ts'
import { type ActorJob, type ActorLife, type ActorThreads, NO_FAULTS, type RunningActors } from '../../collect/actors.ts'
import { livingEnvironments } from '../../collect/environments.ts'
import type { Episodes } from '../../collect/episodes.ts'
import { LagWindow } from '../../collect/policy-lag.ts'
import { Gate, gateBuffer } from '../../collect/threads/gate.ts'
import { ReportedEpisodes, reportBuffer, WorkerReport } from '../../collect/threads/worker-report.ts'
import { FREE_RUN_MS } from '../../limits.ts'
import type { StateFields } from '../../state.ts'
import { namedTerms } from '../actor-critic-loss.ts'
import { ActorCriticWorker } from '../actor-critic-worker.ts'
import type { Algorithm } from '../algorithm.ts'
import { withDefaults } from '../rules.ts'
import type { UpdateStep } from '../update.ts'
import { HYPERPARAMETERS } from './hyperparameters.ts'

/** The workers that update the shared parameters, either in threads or by taking turns in the learner's thread. */
export interface A3CWorkers {
  /** Lets the workers update for a while at this iteration's learning rate. They make at least one update unless something is wrong. */
  run(): void
  /** Crashes and hangs of threads; null without threads. */
  readonly faults: Progress['actors']
  describe(statistics: Record<string, number>): void
  state(fields: StateFields): void
  stop(): void
}

/**
 * In the job that the threads get, `addresses` holds the parameters and RMSprop's mean square. `buffers` holds the gate, the learning rate
 * (a double), and then one report per thread.
 */
export class ThreadedWorkers implements A3CWorkers {
  readonly #update: UpdateStep
  readonly #threads: ActorThreads
  readonly #job: ActorJob
  readonly #episodes: Episodes
  readonly #gate: Gate
  readonly #learningRate: Float64Array
  readonly #reports: readonly WorkerReport[]
  /** A shared integer that never changes, so that waiting on it is a plain sleep. */
  readonly #still = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  #running: RunningActors | null = null
  /** The steps counted before the run was resumed. */
  #stepsBefore = 0
  #updates = 0
  #bad = 0

  constructor(
    threads: ActorThreads,
    settings: LearnerSettings,
    memory: WebAssembly.Memory,
    network: WasmNetwork,
    { parameters, episodes, update }: Pick<Algorithm, 'parameters' | 'episodes' | 'update'>,
  ) {
    this.#update = update
    const gate = gateBuffer(threads.count)
    const learningRate = new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT)
    const reports = Array.from({ length: threads.count }, reportBuffer)
    this.#threads = threads
    this.#episodes = episodes
    this.#gate = new Gate(gate)
    this.#learningRate = new Float64Array(learningRate)
    this.#reports = reports.map((buffer) => new WorkerReport(buffer))
    this.#job = {
      settings,
      memory,
      addresses: [network.address(parameters), network.address(update.optimiser.moments[0]!)],
      buffers: [gate, learningRate, ...reports],
    }
  }

  get faults(): Progress['actors'] {
    return this.#running ?? NO_FAULTS
  }

  run(): void {
    const { learningRate, iteration } = this.#update
    this.#running ??= this.#threads.start(this.#job)
    this.#running.supervise()
    this.#learningRate[0] = learningRate
    this.#gate.open()
    Atomics.wait(this.#still, 0, 0, FREE_RUN_MS)
    this.#gate.close()
    const updates = this.#sum('updates')
    const bad = this.#sum('bad')
    iteration.updates = updates - this.#updates
    iteration.bad = bad > this.#bad ? namedTerms(this.#reports.reduce((mask, report) => mask | report.get('badTerms'), 0)) : null
    this.#updates = updates
    this.#bad = bad
    this.#episodes.steps = this.#stepsBefore + this.#sum('steps')
    this.#episodes.signs.atBounds = this.#sum('atBounds') / this.#reports.length
    for (const report of this.#reports) report.drain((...episode) => this.#episodes.recordFinished(...episode))
  }

  describe(statistics: Record<string, number>): void {
    const mean = (counter: Parameters<WorkerReport['get']>[0]) => this.#sum(counter) / this.#reports.length
    statistics['train/policy_loss'] = mean('policyLoss')
    statistics['train/value_loss'] = mean('valueLoss')
    statistics['train/entropy_loss'] = -mean('entropy')
    statistics['train/explained_variance'] = mean('explainedVariance')
    statistics['train/gradient_norm'] = mean('gradientNorm')
    statistics['train/policy_lag'] = mean('policyLag')
    statistics['train/policy_lag_max'] = Math.max(...this.#reports.map((report) => report.get('policyLagMax')))
    statistics['actors/restarts'] = this.#running?.restarts ?? 0
    statistics['actors/skipped_updates'] = this.#bad
  }

  /** After a restore the threads begin new episodes. Their earlier counts are already in `Episodes`. */
  state(fields: StateFields): void {
    if (fields.restoring) this.#stepsBefore = this.#episodes.steps
  }

  stop(): void {
    this.#running?.stop()
  }

  #sum(counter: Parameters<WorkerReport['get']>[0]): number {
    let sum = 0
    for (const report of this.#reports) sum += report.get(counter)
    return sum
  }
}

/**
 * Prepares one worker thread. Each call of the returned function trains on new environments until stopped, and passes on their errors. The
 * network is built only once.
 */
export function workFreely({ settings, addresses, buffers }: ActorJob, engine: WasmEngine, life: ActorLife): () => void {
  const own = withDefaults(HYPERPARAMETERS, settings.algorithm.hyperparameters)
  const [gateWords, learningRate, ...reports] = buffers
  const gate = new Gate(gateWords!)
  const rate = new Float64Array(learningRate!)
  const all = reports.map((buffer) => new WorkerReport(buffer))
  const report = all[life.index]!
  const lags = new LagWindow()
  let network: WasmNetwork | null = null
  let begun = 0
  return () => {
    const environment = livingEnvironments(settings, own.environments, life)
    try {
      network ??= engine.build(settings.network, environment.count * own.rolloutLength)
      const random = seededRandom(settings.actorSeed, 'actor', life.index, life.restarts, begun++)
      const episodes = new ReportedEpisodes(environment.count, report, () => life.stopped)
      const seed = drawSeed(random)
      const worker = ActorCriticWorker.of(own, { environment, network, episodes, random, seed })
      const parameters = network.attach(addresses[0]!)
      const optimiser: OptimiserState = { spec: rmspropSpec(own), moments: [network.attach(addresses[1]!)], count: 0 }
      const copy = network.allocate()
      let finite = false
      let version = 0
      while (!life.stopped) {
        life.rest(true)
        if (!gate.enter(life.index)) continue
        life.rest(false)
        try {
          if (finite) count(network.step(optimiser, parameters, worker.gradient, rate[0]!, own.maxGradientNorm), version)
          copy.data.set(parameters.data)
          version = updatesOfAll()
        } finally {
          gate.leave(life.index)
        }
        worker.rollout.collect(copy)
        finite = worker.differentiate(copy)
        if (!finite) skip(worker.loss.badMask)
        describe(worker)
        report.set('atBounds', episodes.signs.atBounds)
      }
    } finally {
      environment.close()
    }
  }

  function updatesOfAll(): number {
    return all.reduce((sum, each) => sum + each.get('updates'), 0)
  }

  /** Records an update. `version` is the total number of updates when this gradient's parameters were copied. */
  function count(norm: number, version: number): void {
    report.set('gradientNorm', norm)
    if (!Number.isFinite(norm)) {
      skip(0)
      return
    }
    lags.add(updatesOfAll() - version)
    report.set('policyLag', lags.mean)
    report.set('policyLagMax', lags.max)
    report.add('updates', 1)
  }

  /** Records a skipped update. A `badMask` of 0 means that the gradient was not finite, although the loss was. */
  function skip(badMask: number): void {
    report.set('badTerms', badMask)
    report.add('bad', 1)
  }

  function describe(worker: ActorCriticWorker): void {
    report.set('policyLoss', worker.loss.policyLoss)
    report.set('valueLoss', worker.loss.valueLoss)
    report.set('entropy', worker.loss.entropy)
    report.set('explainedVariance', worker.explainedVariance)
  }
}
