/** A diagonal Gaussian over continuous actions, from the output `mean` and the parameter vector `logStd`. */
import type { Random } from '../../../ports/random.ts'
import { exp } from '../../../util/maths.ts'
import { gaussianActions, gaussianEntropy, gaussianGradient, gaussianLogProbs } from '../../maths/log-probs.ts'
import type { Actions, Outputs, PolicyHead } from './head.ts'

export class GaussianHead implements PolicyHead {
  readonly samples = true
  readonly width: number
  readonly #outputs: Outputs
  readonly #low: Float32Array
  readonly #high: Float32Array
  #clipped = new Float32Array(0)

  constructor(outputs: Outputs, low: Float32Array, high: Float32Array) {
    this.width = low.length
    this.#outputs = outputs
    this.#low = low
    this.#high = high
  }

  allocate(rows: number): Float32Array {
    return new Float32Array(rows * this.width)
  }

  sample(random: Random, actions: Actions): void {
    gaussianActions(this.#outputs.output('mean'), this.#outputs.output('logStd'), random, actions as Float32Array)
  }

  greedy(actions: Actions): void {
    actions.set(this.#outputs.output('mean'))
  }

  executable(actions: Actions): Actions {
    if (this.#clipped.length !== actions.length) this.#clipped = new Float32Array(actions.length)
    for (let i = 0; i < actions.length; i++) {
      const k = i % this.width
      this.#clipped[i] = Math.min(Math.max(actions[i]!, this.#low[k]!), this.#high[k]!)
    }
    return this.#clipped
  }

  evaluate(actions: Actions, logProbs: Float32Array): number {
    const logStd = this.#outputs.output('logStd')
    gaussianLogProbs(this.#outputs.output('mean'), logStd, actions as Float32Array, logProbs)
    return gaussianEntropy(logStd)
  }

  backward(actions: Actions, dLogProbs: Float32Array, dEntropy: number): void {
    const outputs = this.#outputs
    const dMean = outputs.outputGradient('mean')
    const dLogStd = outputs.outputGradient('logStd')
    gaussianGradient(outputs.output('mean'), outputs.output('logStd'), actions as Float32Array, dLogProbs, dEntropy, dMean, dLogStd)
  }

  on(outputs: Outputs): PolicyHead {
    return new GaussianHead(outputs, this.#low, this.#high)
  }

  describe(statistics: Record<string, number>): void {
    const logStd = this.#outputs.output('logStd')
    let sum = 0
    for (let k = 0; k < logStd.length; k++) sum += exp(logStd[k]!)
    statistics['train/std'] = sum / logStd.length
  }
}
