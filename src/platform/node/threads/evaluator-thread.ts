/**
 * The evaluator port over a worker thread, which starts when it is first needed. If the thread crashes, or its environments make no
 * progress for ACTOR_HANG_MS, that evaluation rejects and the next evaluation starts a new thread.
 */
import { stepPatienceMs } from '../../../envs/identity/source.ts'
import type { EvaluationPlan, EvaluationReturns, EvaluatorFacts, ReplicaEvaluator } from '../../../ports/evaluator.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { Replica } from '../../../ports/replica.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { ClientThread } from '../clients/thread.ts'
import { ACTOR_HANG_MS } from '../limits.ts'

type Thread = ClientThread<'evaluation'>

export class ThreadEvaluator implements ReplicaEvaluator {
  readonly #settings: LearnerSettings
  readonly #hangMs: number
  #thread: Thread | null = null
  #stopped = false

  /** Tests pass a shorter `hangMs`. */
  constructor(settings: LearnerSettings, hangMs = ACTOR_HANG_MS) {
    this.#settings = settings
    this.#hangMs = stepPatienceMs(settings.environment.id, hangMs)
  }

  prepare(): void {
    try {
      if (!this.#stopped) this.#started()
    } catch {
      // The system allows no further thread. The first evaluation tries again, and reports that.
    }
  }

  describe(): Promise<EvaluatorFacts> {
    return this.#inThread((thread) => thread.call('describe'))
  }

  evaluate(
    { parameters, normalisers }: Pick<Replica, 'parameters' | 'normalisers'>,
    seed: number,
    plan?: EvaluationPlan,
  ): Promise<EvaluationReturns> {
    return this.#inThread((thread) => thread.call('evaluate', { parameters, normalisers }, seed, plan))
  }

  #started(): Thread {
    if (this.#thread === null || this.#thread.isOver)
      this.#thread = new ClientThread('evaluation', {
        settings: this.#settings,
        limitMs: this.#hangMs,
        failed: (clause) => this.#error(clause),
      })
    return this.#thread
  }

  async #inThread<T>(call: (thread: Thread) => Promise<T>): Promise<T> {
    if (this.#stopped) throw this.#error()
    const thread = this.#started()
    try {
      return await call(thread)
    } catch (error) {
      await thread.end()
      throw error
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true
    await this.#thread?.end()
  }

  #error(clause?: string): GrapevineError<'evaluation_failed'> {
    const reason = this.#stopped ? 'this peer is stopping' : clause
    const message = `The evaluation in ${this.#settings.environment.id} was given up because ${reason}. The next one starts in a new thread.`
    return new GrapevineError('evaluation_failed', 'local', message, { reason })
  }
}
