/**
 * Lets the candidates of a hyperparameter search share one learner. It loads a candidate's weights and optimiser state into the learner,
 * and reads them back. It also evaluates candidates, in the learner's thread but not in the training environments.
 */

import { momentKinds } from '../../engines/optimisers.ts'
import type { CandidateState } from '../../ports/search.ts'
import type { SearchValues } from '../../ports/search-space.ts'
import type { ActingReplica } from '../evaluate/episode-runner.ts'
import type { Evaluation } from '../evaluate/evaluation.ts'
import { InnerEvaluator, type LearnerParts } from '../inner-evaluation.ts'
import { readMoments } from '../networks/moments.ts'
import { tuned } from './tuning.ts'

export class Trainee {
  readonly #parts: LearnerParts
  readonly #evaluator: InnerEvaluator

  constructor(parts: LearnerParts) {
    this.#parts = parts
    this.#evaluator = new InnerEvaluator(parts)
  }

  /** A copy of the state of the candidate that is in the learner now. */
  read(values: SearchValues, scheduleSteps: number): CandidateState {
    const { algorithm, core } = this.#parts
    const { network, update } = algorithm
    const vector = () => new Float32Array(network.parameterCount)
    const [parameters, target] = [vector(), algorithm.target === null ? null : vector()]
    const moments = { steps: update.optimiser.count, values: new Float32Array(update.optimiser.moments.length * parameters.length) }
    network.read(algorithm.parameters, parameters)
    if (target !== null) network.read(algorithm.target!, target)
    readMoments(network, update.optimiser, moments.values)
    return { parameters, target, moments, normalisers: core.normalisers().all, steps: core.scheduleSteps, scheduleSteps, values }
  }

  write({ parameters, target, moments, normalisers, steps }: CandidateState): void {
    const { algorithm, core } = this.#parts
    const { network, update } = algorithm
    const { length } = parameters
    core.takeCandidate({ parameters, normalisers, steps })
    if (target !== null) network.write(algorithm.target!, target)
    for (const [i, moment] of update.optimiser.moments.entries())
      network.write(moment, moments.values.subarray(i * length, (i + 1) * length))
    update.optimiser.count = moments.steps
  }

  tune(values: SearchValues): void {
    const { algorithm, environments, settings } = this.#parts
    const hyperparameters = tuned(settings.algorithm.id, settings.algorithm.hyperparameters, values)
    algorithm.update.tune(hyperparameters)
    algorithm.tune!(hyperparameters)
    if (values.gamma !== undefined) for (const environment of environments) environment.discount?.(values.gamma)
  }

  /** Whether `state` has the shapes of `like`, only finite numbers, and no negative second moments. */
  isSound(state: CandidateState, like: CandidateState): boolean {
    const arrays = ({ parameters, target, moments, normalisers }: CandidateState): readonly (Float32Array | Float64Array)[] => [
      ...[parameters, target ?? new Float32Array(0), moments.values],
      ...normalisers.flatMap(({ mean, m2 }) => [mean, m2]),
    ]
    const shape = (of: CandidateState) => String(arrays(of).map(({ length }) => length))
    if (shape(state) !== shape(like) || !arrays(state).every((array) => array.every(Number.isFinite))) return false
    const { length } = state.parameters
    return momentKinds(this.#parts.algorithm.update.optimiser.spec).every(
      (kind, i) => kind === 'mean' || state.moments.values.subarray(i * length, (i + 1) * length).every((value) => value >= 0),
    )
  }

  /**
   * Evaluates a candidate. On-policy candidates sample their actions as in training, because greedy actions hide how little a small
   * learning rate has taught. Off-policy candidates act greedily, because their exploration is among the searched values.
   */
  play(replica: ActingReplica, episodes: number, seed: number): Evaluation {
    return this.#evaluator.use((evaluator) => {
      const isOrdered = () => evaluator.describe().seeding === 'ordered'
      const deterministic = this.#parts.algorithm.target !== null
      const inOrder = isOrdered()
      const played = evaluator.evaluate(replica, { episodes, seed, inOrder, deterministic })
      return !inOrder && isOrdered() ? evaluator.evaluate(replica, { episodes, seed, inOrder: true, deterministic }) : played
    })
  }

  dispose(): void {
    this.#evaluator.dispose()
  }
}
