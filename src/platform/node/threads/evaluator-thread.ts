/**
 * The evaluator port over a worker thread, which starts when it is first needed. If the thread crashes, or its environments make no
 * progress for ACTOR_HANG_MS, that evaluation rejects and the next evaluation starts a new thread.
 */
import { stepPatienceMs } from '../../../envs/identity/source.ts'
import type { EvaluationPlan, EvaluationReturns, EvaluatorFacts, ReplicaEvaluator } from '../../../ports/evaluator.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { Replica } from '../../../ports/replica.ts'
import { GrapevineError } from '../../../util/errors.ts'
import type { EvaluatorCalls, EvaluatorData } from '../entries/evaluator-worker.ts'
import { ACTOR_HANG_MS, ACTOR_WATCH_MS, LEARNER_STOP_MS } from '../limits.ts'
import { CalledThread, type ThreadFailure } from './called-thread.ts'

type Thread = CalledThread<EvaluatorCalls>

export class ThreadEvaluator implements ReplicaEvaluator {
  readonly #data: EvaluatorData
  readonly #hangMs: number
  #thread: Thread | null = null
  #stopped = false

  /** Tests pass a shorter `hangMs`. */
  constructor(settings: LearnerSettings, hangMs = ACTOR_HANG_MS) {
    this.#data = { settings, beats: new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)) }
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
    return this.#inThread((thread, options) => thread.call('describe', [], options))
  }

  evaluate(
    { parameters, normalisers }: Pick<Replica, 'parameters' | 'normalisers'>,
    seed: number,
    plan?: EvaluationPlan,
  ): Promise<EvaluationReturns> {
    return this.#inThread((thread, options) => thread.call('evaluate', [{ parameters, normalisers }, seed, plan], options))
  }

  #started(): Thread {
    if (this.#thread === null || this.#thread.isOver)
      this.#thread = new CalledThread('evaluator-worker', { workerData: this.#data, name: 'evaluator' }, (failure) => this.#error(failure))
    return this.#thread
  }

  async #inThread<T>(call: (thread: Thread, options: Parameters<Thread['call']>[2]) => Promise<T>): Promise<T> {
    if (this.#stopped) throw this.#error({ kind: 'ended' })
    const thread = this.#started()
    const progress = () => Atomics.load(this.#data.beats, 0)
    const deadline = { progress, limitMs: this.#hangMs, pollMs: Math.min(ACTOR_WATCH_MS, this.#hangMs) }
    try {
      return await call(thread, { deadline })
    } catch (error) {
      await thread.end(LEARNER_STOP_MS)
      throw error
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true
    await this.#thread?.end(LEARNER_STOP_MS)
  }

  #error(failure: ThreadFailure): GrapevineError<'evaluation_failed'> {
    const reasons = {
      ended: 'this peer is stopping',
      exited: 'its thread ended by itself',
      stalled: `its environments did not move for ${Math.round(this.#hangMs / 1_000)} s`,
    }
    const reason = failure.kind === 'threw' ? `it threw "${failure.message}"` : reasons[failure.kind]
    const message = `The evaluation was given up because ${reason}; the next one starts in a new thread.`
    return new GrapevineError('evaluation_failed', 'local', message, { reason })
  }
}
