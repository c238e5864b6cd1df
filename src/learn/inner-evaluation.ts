/**
 * Evaluation inside a learner's thread, between its iterations. It is used for the candidates of a hyperparameter search, and for self-play
 * in games.
 */

import type { Engine } from '../engines/engine.ts'
import type { WrappedVector } from '../envs/wrappers/wrap.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { Normaliser, Replica } from '../ports/replica.ts'
import type { Algorithm } from './algorithms/algorithm.ts'
import { type StepWatch, watchedEnvironments, workersEach } from './collect/environments.ts'
import { evaluationEnvironments } from './evaluate/environments.ts'
import { Evaluator } from './evaluate/evaluate.ts'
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
}

export function evaluatorInLearner({ settings, engine, watch, tell }: LearnerParts): Evaluator {
  const open = (played: LearnerSettings): PlayedVector => {
    const made = evaluationEnvironments(played, { first: 0, tell }, workersEach(played))
    // A hung step is detected as in training, but evaluation steps are not counted.
    return watch === undefined ? made : watchedEnvironments(made, { begin: () => watch.begin(), end: () => watch.end(0) })
  }
  return Evaluator.growing(settings, open, engine)
}
