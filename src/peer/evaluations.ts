/**
 * Evaluates the policy at intervals of this peer's environment steps, in parallel with training. Evaluations run one at a time on a copy of
 * the replica, each with new episodes, so they cost the learner only a snapshot. If they take longer than the interval, some are skipped.
 */
import { infoMetrics } from '../envs/infos/metrics.ts'
import type { EvaluationReturns, ReplicaEvaluator } from '../ports/evaluator.ts'
import type { Progress } from '../ports/learner.ts'
import { messageOf } from '../util/errors.ts'
import { seededRandom } from '../util/random.ts'
import type { PeerContext } from './membership/context.ts'
import type { TakenSnapshot } from './run/snapshots.ts'

/** The result of one evaluation, with the replica that was evaluated. */
export interface EvaluatedReplica extends EvaluationReturns {
  readonly replica: TakenSnapshot
  /** Environment steps of this peer when the replica was taken. */
  readonly steps: number
  /**
   * If this replica is at least as good as all earlier ones, its returns in a second evaluation on fresh episodes; otherwise null. The
   * second evaluation is needed because the best of many first evaluations is often just the luckiest.
   */
  readonly best: EvaluationReturns | null
}

/** Called after each evaluation, for example to save the best replica. The next evaluation waits for it to finish. */
export type EvaluationListener = (evaluated: EvaluatedReplica) => void | Promise<void>

interface EvaluationsOptions extends PeerContext {
  readonly evaluator: ReplicaEvaluator
  readonly everySteps: number
  /** A seed specific to the run and this peer, from which each evaluation's seed is derived. */
  readonly seed: number
}

export class Evaluations {
  readonly #options: EvaluationsOptions
  readonly #listeners = new Set<EvaluationListener>()
  /** The codes of warnings already emitted, which every evaluation would otherwise repeat. */
  readonly #warned = new Set<string>()
  #nextSteps: number
  #made = 0
  #best = Number.NEGATIVE_INFINITY
  #running: Promise<void> | null = null
  #stopped = false

  constructor(options: EvaluationsOptions) {
    this.#options = options
    this.#nextSteps = options.everySteps
  }

  /** The returned function unsubscribes. */
  onEvaluated(listener: EvaluationListener): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Starts watching the learner's progress. The returned function stops watching. */
  watch(): () => void {
    const { learner } = this.#options
    const release = learner.onProgress((progress) => this.#consider(progress))
    return () => {
      this.#stopped = true
      release()
    }
  }

  /** Resolves once no evaluation is under way or due. */
  async settled(): Promise<void> {
    while (this.#running !== null) await this.#running
  }

  #consider({ steps }: Progress): void {
    if (this.#stopped || this.#running !== null || steps < this.#nextSteps) return
    this.#running = this.#evaluate()
      .catch((error: unknown) => this.#failed(error))
      .finally(() => {
        this.#running = null
        this.#consider(this.#options.learner.progress())
      })
  }

  async #evaluate(): Promise<void> {
    const { learner, snapshots, evaluator, everySteps, seed, emit } = this.#options
    const replica = await snapshots.take()
    const { steps } = learner.progress()
    this.#nextSteps = (Math.floor(steps / everySteps) + 1) * everySteps
    const turn = this.#made++
    const returns = await evaluator.evaluate(replica, seededRandom(seed, 'evaluation', turn).uint32())
    emit({ event: 'evaluation', steps, ...finite(returns), ...infoMetrics(returns) })
    for (const warning of returns.warnings ?? []) {
      if (!this.#warned.has(warning.code)) emit({ event: 'warning', ...warning })
      this.#warned.add(warning.code)
    }
    const again =
      returns.deterministic >= this.#best ? await evaluator.evaluate(replica, seededRandom(seed, 'once more', turn).uint32()) : null
    const best = again !== null && again.deterministic >= this.#best ? again : null
    if (best !== null) this.#best = best.deterministic
    for (const listener of [...this.#listeners]) await listener({ ...returns, replica, steps, best })
  }

  #failed(error: unknown): void {
    if (this.#stopped) return
    const message = messageOf(error)
    this.#options.emit({ event: 'warning', code: 'evaluation_failed', message })
  }
}

/** Replaces non-finite returns with null, because JSON cannot represent them. */
function finite({ deterministic, stochastic, episodes }: EvaluationReturns) {
  const known = (value: number | null) => (value !== null && Number.isFinite(value) ? value : null)
  return { deterministic: known(deterministic), stochastic: known(stochastic), episodes }
}
