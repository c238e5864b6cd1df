/**
 * Running statistics of critics with batch normalisation, as PyTorch's BatchNorm1d keeps them for evaluation mode. Training never reads
 * them: they let a saved policy compute the value of a single observation.
 */

import type { Critics } from '../../engines/engine.ts'
import type { LearnerState } from '../../ports/replica.ts'
import type { StateFields } from '../state.ts'

/** Weight of the newest batch, which is PyTorch's default. A smaller one lags behind the parameters, and a larger one is noisier. */
const MOMENTUM = 0.1

const FIELD = 'criticStatistics'

export class CriticStatistics {
  readonly #ofBatch: Critics['batchStatistics']
  /** The running means of the arrays in `#ofBatch`, concatenated. All zero before the first update. */
  readonly #running: Float32Array

  constructor({ batchStatistics }: Pick<Critics, 'batchStatistics'>) {
    this.#ofBatch = batchStatistics
    this.#running = new Float32Array(batchStatistics.reduce((sum, { length }) => sum + length, 0))
  }

  /** Adds the batch statistics of the critics' last forward pass to the running ones. */
  track(): void {
    const running = this.#running
    const weight = isTracked(running) ? MOMENTUM : 1
    let at = 0
    for (const values of this.#ofBatch) for (let i = 0; i < values.length; i++, at++) running[at]! += weight * (values[i]! - running[at]!)
  }

  /** Saves or restores the statistics. The field exists only once a batch has been added. */
  state(fields: StateFields): void {
    if (fields.restoring ? fields.has(FIELD) : isTracked(this.#running)) fields.array(FIELD, this.#running)
  }
}

/** For each normalised layer, the means [units] and then 1 / standard deviation [units]. Null if the saved learner has no statistics. */
export function savedCriticStatistics(state: LearnerState): Float32Array | null {
  const saved = state[`algorithm/${FIELD}`]
  return saved instanceof Float32Array && isTracked(saved) ? saved : null
}

/** Whether any batch has been added. The last element is the inverse of a standard deviation, so every batch makes it positive. */
function isTracked(statistics: Float32Array): boolean {
  return statistics[statistics.length - 1]! > 0
}
