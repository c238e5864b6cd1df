/**
 * Chooses actions from a network's outputs, as pure functions over a batch. They use none of the engine's WebAssembly kernels, because
 * saved policies run without them; learners also use log-probs.ts. The distributions are categorical over `classes` logits, and diagonal
 * Gaussian with a mean per sample and one log standard deviation per action dimension.
 *
 * All maths functions are our own, so equal inputs and an equal random stream give equal actions on every machine. Nothing is allocated. A
 * logit of minus infinity marks a forbidden action (masks.ts), which has probability 0 and is never taken.
 */
import type { Random, RowRandom } from '../../ports/random.ts'
import { exp } from '../../util/maths.ts'
import { standardNormal } from '../../util/normal.ts'
import { requireLength } from '../../util/shapes.ts'
import { possible } from './masks.ts'

/** One action per row of `logits` [n, classes] into `actions` [n], by inverting the cumulative distribution; one uniform number per row. */
export function sampleCategorical(logits: Float32Array, classes: number, random: RowRandom, actions: Int32Array): void {
  const n = actions.length
  requireLength('logits', logits, n * classes)
  for (let i = 0; i < n; i++) {
    const row = i * classes
    let largest = logits[row]!
    for (let j = 1; j < classes; j++) if (logits[row + j]! > largest) largest = logits[row + j]!
    let sum = 0
    for (let j = 0; j < classes; j++) sum += exp(logits[row + j]! - largest)
    let left = (random.rows?.[i] ?? random).uniform() * sum
    let action = 0
    // The last class takes any remainder from rounding. If the logits are NaN, class 0 is chosen.
    for (; action < classes - 1; action++) {
      left -= exp(logits[row + action]! - largest)
      if (!(left >= 0)) break
    }
    actions[i] = possible(logits, row, classes, action)
  }
}

/** Writes the most probable class of each row of `logits` [n, classes] into `actions` [n]. Ties go to the first. */
export function greedyCategorical(logits: Float32Array, classes: number, actions: Int32Array): void {
  const n = actions.length
  requireLength('logits', logits, n * classes)
  for (let i = 0; i < n; i++) {
    const row = i * classes
    let best = 0
    for (let j = 1; j < classes; j++) if (logits[row + j]! > logits[row + best]!) best = j
    actions[i] = possible(logits, row, classes, best)
  }
}

/** One action per row of `mean` [n, a] into `actions` [n, a]; two uniform numbers per component. */
export function sampleGaussian(mean: Float32Array, logStd: Float32Array, random: Random, actions: Float32Array): void {
  const width = logStd.length
  requireLength('mean', mean, actions.length)
  for (let i = 0; i < actions.length; i++) {
    actions[i] = mean[i]! + exp(logStd[i % width]!) * standardNormal(random)
  }
}
