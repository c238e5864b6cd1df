/**
 * Evaluation inside a learner's thread, between its iterations. It is used for the candidates of a hyperparameter search, and for self-play
 * in games.
 */

import type { Engine } from '../engines/engine.ts'
import { closeBroken, created } from '../envs/host/fault-texts.ts'
import type { Outage } from '../envs/host/outage/outage.ts'
import type { WrappedVector } from '../envs/wrappers/wrap.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { Normaliser, Replica } from '../ports/replica.ts'
import type { Algorithm } from './algorithms/algorithm.ts'
import { type StepWatch, watchedEnvironments, workersEach } from './collect/environments.ts'
import { evaluationEnvironments } from './evaluate/environments.ts'
import { Evaluator, type Opening } from './evaluate/evaluate.ts'
import type { PlayedVector } from './evaluate/match.ts'

export interface LearnerParts {
  /** The settings, with complete hyperparameters. */
  readonly settings: LearnerSettings
  readonly core: {
    readonly steps: number
    readonly scheduleSteps: number
    learn(scheduleSteps: number): void
    normalisers(): { readonly all: readonly Normaliser[] }
    takeCandidate(candidate: Pick<Replica, 'parameters' | 'normalisers' | 'steps'>): void
  }
  readonly algorithm: Algorithm
  readonly engine: Engine
  /** The training environments, and each of their lanes (sets of rows that a worker steps at its own pace). */
  readonly environments: readonly WrappedVector[]
  readonly watch: StepWatch | undefined
  /** Receives a message when an environment was recreated. */
  readonly tell: (message: string) => void
  /** Absent if the environment is not waited for. */
  readonly outage?: Outage | undefined
}

/** Creates its environments when they are first needed. An evaluation that falls into an outage is played again when that is over. */
export class InnerEvaluator {
  readonly #parts: LearnerParts
  #evaluator: Evaluator | null = null

  constructor(parts: LearnerParts) {
    this.#parts = parts
  }

  /** Calls `play`, and after an outage calls it again with a new evaluator. Passes on all other errors. */
  use<Result>(play: (evaluator: Evaluator) => Result): Result {
    const { outage } = this.#parts
    const attempt = (): Result => {
      try {
        this.#evaluator ??= evaluatorInLearner(this.#parts)
        return play(this.#evaluator)
      } catch (error) {
        if (outage?.covers(error)) closeBroken({ close: () => this.dispose() })
        throw error
      }
    }
    try {
      return attempt()
    } catch (error) {
      if (outage === undefined) throw error
      const result = outage.retry(error, attempt)
      outage.stepped()
      return result
    }
  }

  dispose(): void {
    const evaluator = this.#evaluator
    this.#evaluator = null
    evaluator?.dispose()
  }
}

function evaluatorInLearner({ settings, engine, watch, tell, outage }: LearnerParts): Evaluator {
  const faults = { first: 0, tell: (message: string) => outage?.isOn || tell(message) }
  const open = (played: LearnerSettings, how: Opening): PlayedVector => {
    const made = created(played.environment.id, () =>
      evaluationEnvironments(played, { rows: how.rows }, { faults, workers: how.rows ? 1 : workersEach(played) }),
    )
    // A hung step is detected as in training, but evaluation steps are not counted.
    return watch === undefined ? made : watchedEnvironments(made, { begin: () => watch.begin(), end: () => watch.end(0) })
  }
  return Evaluator.growing(settings, open, engine)
}
