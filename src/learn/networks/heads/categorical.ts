/** A categorical distribution over discrete actions, from the output `logits`. */
import type { Random } from '../../../ports/random.ts'
import { meanOf } from '../../../util/numbers.ts'
import { addBarrierGradient } from '../../maths/barrier.ts'
import { greedyCategorical, sampleCategorical } from '../../maths/distributions.ts'
import { categoricalGradient, categoricalLogProbs } from '../../maths/log-probs.ts'
import { type Actions, type Outputs, type PolicyHead, Scratch } from './head.ts'

export class CategoricalHead implements PolicyHead {
  readonly samples = true
  readonly width = 1
  readonly #outputs: Outputs
  readonly #classes: number
  readonly #logPolicy = new Scratch()
  readonly #entropies = new Scratch()

  constructor(outputs: Outputs, classes: number) {
    this.#outputs = outputs
    this.#classes = classes
  }

  allocate(rows: number): Int32Array {
    return new Int32Array(rows)
  }

  sample(random: Random, actions: Actions): void {
    sampleCategorical(this.#outputs.output('logits'), this.#classes, random, actions as Int32Array)
  }

  greedy(actions: Actions): void {
    greedyCategorical(this.#outputs.output('logits'), this.#classes, actions as Int32Array)
  }

  executable(actions: Actions): Actions {
    return actions
  }

  evaluate(actions: Actions, logProbs: Float32Array): number {
    const n = logProbs.length
    const logits = this.#outputs.output('logits')
    const logPolicy = this.#logPolicy.first(n * this.#classes)
    const entropies = this.#entropies.first(n)
    categoricalLogProbs(logits, this.#classes, actions as Int32Array, logPolicy, logProbs, entropies)
    return meanOf(entropies)
  }

  backward(actions: Actions, dLogProbs: Float32Array, dEntropy: number, dBarrier = 0): void {
    const n = dLogProbs.length
    const dLogits = this.#outputs.outputGradient('logits')
    const logPolicy = this.#logPolicy.first(n * this.#classes)
    const entropies = this.#entropies.first(n)
    categoricalGradient(logPolicy, this.#classes, actions as Int32Array, entropies, dLogProbs, dEntropy, dLogits)
    if (dBarrier !== 0) addBarrierGradient(this.#outputs.output('logits'), logPolicy, this.#classes, dBarrier, dLogits)
  }

  on(outputs: Outputs): PolicyHead {
    return new CategoricalHead(outputs, this.#classes)
  }

  describe(): void {}
}
