/**
 * SAC's head: a tanh-squashed Gaussian whose log standard deviation depends on the observation, from the outputs `mean` and `logStd` [n,
 * a]. Actions are stored in [-1, 1], and rescaled to the action space's bounds for the environment.
 */
import type { Random } from '../../../ports/random.ts'
import { tanh } from '../../../util/maths.ts'
import { squashedActions } from '../../maths/squashed.ts'
import type { ActingHead, Actions, Outputs } from './head.ts'

export class SquashedHead implements ActingHead {
  readonly samples = false
  readonly #outputs: Pick<Outputs, 'output'>
  readonly #low: Float32Array
  readonly #high: Float32Array
  #stretched = new Float32Array(0)

  /** `low` and `high` must be finite. */
  constructor(outputs: Pick<Outputs, 'output'>, low: Float32Array, high: Float32Array) {
    this.#outputs = outputs
    this.#low = low
    this.#high = high
  }

  allocate(rows: number): Float32Array {
    return new Float32Array(rows * this.#low.length)
  }

  sample(random: Random, actions: Actions): void {
    squashedActions(random, this.#outputs.output('mean'), this.#outputs.output('logStd'), actions as Float32Array)
  }

  /** Writes the deterministic action, tanh(mean). */
  greedy(actions: Actions): void {
    const mean = this.#outputs.output('mean')
    for (let i = 0; i < actions.length; i++) actions[i] = tanh(mean[i]!)
  }

  executable(actions: Actions): Actions {
    if (this.#stretched.length !== actions.length) this.#stretched = new Float32Array(actions.length)
    const width = this.#low.length
    for (let i = 0; i < actions.length; i++) {
      const [low, high] = [this.#low[i % width]!, this.#high[i % width]!]
      this.#stretched[i] = low + ((high - low) * (actions[i]! + 1)) / 2
    }
    return this.#stretched
  }
}
