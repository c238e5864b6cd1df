/**
 * The evaluation that runs beside training: EVALUATION_EPISODES episodes with greedy actions and, if the policy samples, as many with
 * sampled actions. It uses separate environments, seeded differently from those of training, and can be run in slices.
 */

import { createEngine } from '../../engines/create.ts'
import { infoMetrics } from '../../envs/infos/metrics.ts'
import type { Clock } from '../../ports/clock.ts'
import type { EvaluationPlan, EvaluationReturns, EvaluatorFacts, ReplicaEvaluator } from '../../ports/evaluator.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { seededRandom } from '../../util/random.ts'
import { EVALUATION_EPISODES, EVALUATION_SLICE_STEPS, MAX_ENVIRONMENT_SEED } from '../limits.ts'
import { environmentsInWorkers } from './environments.ts'
import type { ActingReplica } from './episode-runner.ts'
import { Evaluator } from './evaluate.ts'

/** Creates an evaluator for the replicas of a learner with these settings. Passes on the errors of its environments and engine. */
export async function evaluatorFor(settings: LearnerSettings): Promise<Evaluator> {
  const { engine, backend, deterministic } = settings
  return Evaluator.growing(settings, environmentsInWorkers, await createEngine(engine, { backend, deterministic, threads: 1 }))
}

/** Runs the greedy and the sampled evaluation, or only the one that `plan` describes, yielding after each vector step. */
export function* playBoth(
  evaluator: Evaluator,
  replica: ActingReplica,
  seed: number,
  plan?: EvaluationPlan,
): Generator<undefined, EvaluationReturns> {
  const options = (deterministic: boolean) => ({
    episodes: EVALUATION_EPISODES,
    ...plan,
    deterministic: deterministic && !plan?.samples,
    seed: seededRandom(seed, deterministic ? 'deterministic' : 'stochastic').below(MAX_ENVIRONMENT_SEED),
  })
  const deterministic = yield* evaluator.play(replica, options(true))
  const stochastic = evaluator.samples && plan === undefined ? yield* evaluator.play(replica, options(false)) : null
  const warnings = [...deterministic.warnings, ...(stochastic?.warnings ?? [])]
  return {
    deterministic: deterministic.mean,
    stochastic: stochastic?.mean ?? null,
    episodes: deterministic.returns.length,
    outcomes: deterministic.outcomes,
    ...infoMetrics(deterministic),
    ...(warnings.length === 0 ? {} : { warnings }),
  }
}

/**
 * Evaluates in the caller's thread, in slices between which other tasks can run. Between slices it sleeps for 0 ms, so an evaluation takes
 * no time on a simulated clock.
 */
export class InlineEvaluator implements ReplicaEvaluator {
  readonly #settings: LearnerSettings
  readonly #clock: Clock
  readonly #stopping = new AbortController()
  #evaluator: Evaluator | null = null

  constructor(settings: LearnerSettings, clock: Clock) {
    this.#settings = settings
    this.#clock = clock
  }

  async describe(): Promise<EvaluatorFacts> {
    const evaluator = this.#evaluator ?? (await evaluatorFor(this.#settings))
    const facts = evaluator.describe()
    this.#evaluator = evaluator
    if (this.#stopping.signal.aborted) this.#dispose(evaluator)
    return facts
  }

  async evaluate(replica: ActingReplica, seed: number, plan?: EvaluationPlan): Promise<EvaluationReturns> {
    const evaluator = this.#evaluator ?? (await evaluatorFor(this.#settings))
    this.#evaluator = null
    try {
      const playing = playBoth(evaluator, replica, seed, plan)
      for (let step = 1; ; step++) {
        const { done, value } = playing.next()
        if (done === true) {
          this.#evaluator = evaluator
          return value
        }
        if (step % EVALUATION_SLICE_STEPS === 0) await this.#clock.sleep(0, this.#stopping.signal)
      }
    } finally {
      // An evaluator that threw or was stopped is not reused.
      if (this.#evaluator === null || this.#stopping.signal.aborted) this.#dispose(evaluator)
    }
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    if (this.#evaluator !== null) this.#dispose(this.#evaluator)
  }

  #dispose(evaluator: Evaluator): void {
    this.#evaluator = null
    evaluator.dispose()
  }
}
