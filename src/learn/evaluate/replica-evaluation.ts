/**
 * The evaluation that runs beside training: EVALUATION_EPISODES episodes with greedy actions and, if the policy samples, as many with
 * sampled actions. It uses separate environments, seeded differently from those of training, and can be run in slices.
 */

import { createEngine } from '../../engines/create.ts'
import { infoMetrics } from '../../envs/contract/infos/metrics.ts'
import { drawSeed } from '../../envs/contract/seeds.ts'
import type { Clock } from '../../ports/clock.ts'
import type { EvaluationPlan, EvaluationReturns, EvaluatorFacts, ReplicaEvaluator } from '../../ports/evaluator.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { seededRandom } from '../../util/random.ts'
import { EVALUATION_EPISODES, EVALUATION_SLICE_STEPS } from '../limits.ts'
import { evaluationEnvironments } from './environments.ts'
import type { ActingReplica } from './episode-runner.ts'
import { Evaluator } from './evaluate.ts'

/** Creates an evaluator for the replicas of a learner with these settings. Passes on the errors of its environments and engine. */
export async function evaluatorFor(settings: LearnerSettings): Promise<Evaluator> {
  const { engine, backend, deterministic } = settings
  return Evaluator.growing(settings, evaluationEnvironments, await createEngine(engine, { backend, deterministic, threads: 1 }))
}

/** Runs the greedy and the sampled evaluation, or only the one that `plan` describes, yielding after each vector step. */
export function* playBoth(
  evaluator: Evaluator,
  clock: Pick<Clock, 'now'>,
  replica: ActingReplica,
  seed: number,
  plan?: EvaluationPlan,
): Generator<undefined, EvaluationReturns> {
  const beganAtMs = clock.now()
  let startMs = 0
  const options = (deterministic: boolean) => ({
    episodes: EVALUATION_EPISODES,
    ...plan,
    started() {
      startMs = clock.now() - beganAtMs
    },
    deterministic: deterministic && !plan?.samples,
    seed: drawSeed(seededRandom(seed, deterministic ? 'deterministic' : 'stochastic')),
  })
  const deterministic = yield* evaluator.play(replica, options(true))
  const stochastic = evaluator.samples && (plan === undefined || plan.alsoSamples) ? yield* evaluator.play(replica, options(false)) : null
  const warnings = [...deterministic.warnings, ...(stochastic?.warnings ?? [])]
  return {
    deterministic: deterministic.mean,
    stochastic: stochastic?.mean ?? null,
    episodes: deterministic.returns.length,
    outcomes: deterministic.outcomes,
    startMs,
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

  describe(): Promise<EvaluatorFacts> {
    return this.#using(async (evaluator) => evaluator.describe())
  }

  evaluate(replica: ActingReplica, seed: number, plan?: EvaluationPlan): Promise<EvaluationReturns> {
    return this.#using(async (evaluator) => {
      const playing = playBoth(evaluator, this.#clock, replica, seed, plan)
      for (let step = 1; ; step++) {
        const { done, value } = playing.next()
        if (done === true) return value
        if (step % EVALUATION_SLICE_STEPS === 0) await this.#clock.sleep(0, this.#stopping.signal)
      }
    })
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    this.#evaluator?.dispose()
    this.#evaluator = null
  }

  /** Runs `work` on the evaluator, which is created if needed. An evaluator that threw or was stopped is not reused. */
  async #using<T>(work: (evaluator: Evaluator) => Promise<T>): Promise<T> {
    const evaluator = this.#evaluator ?? (await evaluatorFor(this.#settings))
    this.#evaluator = null
    try {
      const result = await work(evaluator)
      if (!this.#stopping.signal.aborted) this.#evaluator = evaluator
      return result
    } finally {
      if (this.#evaluator === null) evaluator.dispose()
    }
  }
}
