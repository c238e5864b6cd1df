/**
 * The action distributions for learners, computed by the engine's WebAssembly kernels: log-probabilities, entropies, their derivatives with
 * respect to the network's outputs, and Gaussian samples. These are pure functions over a batch; a wrong length throws the GrapevineError
 * `shape`. A logit of minus infinity marks a forbidden action (masks.ts), whose probability and gradient are 0.
 */
import { workspace } from '../../engines/wasm/kernels/workspace.ts'
import type { RowRandom } from '../../ports/random.ts'
import { requireLength } from '../../util/shapes.ts'

const HALF_LOG_TWO_PI = 0.9189385332046727

/**
 * Writes the log-probabilities [n] of `actions` [n] under softmax(logits [n, classes]), and the entropies [n] in nats. `logPolicy` [n,
 * classes] receives the log-softmax, which `categoricalGradient` needs.
 */
export function categoricalLogProbs(
  logits: Float32Array,
  classes: number,
  actions: Int32Array,
  logPolicy: Float32Array,
  logProbs: Float32Array,
  entropies: Float32Array,
): void {
  const n = logProbs.length
  requireLength('logits', logits, n * classes)
  requireLength('actions', actions, n)
  requireLength('logPolicy', logPolicy, n * classes)
  requireLength('entropies', entropies, n)
  const space = workspace()
  const policyAt = space.room(logits.length)
  const logProbsAt = space.room(n)
  const entropiesAt = space.room(n)
  space.kernels.categorical(space.put(logits), classes, space.putIntegers(actions), policyAt, logProbsAt, entropiesAt, n)
  space.take(policyAt, logPolicy)
  space.take(logProbsAt, logProbs)
  space.take(entropiesAt, entropies)
}

/**
 * dL/d(logits) [n, classes] from dL/d(log-probability of the action taken) [n] and dL/d(entropy), the same for every sample:
 * d(log p_a)/dz_j = [j = a] - p_j; dH/dz_j = -p_j (log p_j + H).
 */
export function categoricalGradient(
  logPolicy: Float32Array,
  classes: number,
  actions: Int32Array,
  entropies: Float32Array,
  dLogProbs: Float32Array,
  dEntropy: number,
  dLogits: Float32Array,
): void {
  const n = dLogProbs.length
  requireLength('logPolicy', logPolicy, n * classes)
  requireLength('actions', actions, n)
  requireLength('entropies', entropies, n)
  requireLength('dLogits', dLogits, n * classes)
  const space = workspace()
  const at = space.room(dLogits.length)
  const taken = space.putIntegers(actions)
  space.kernels.categoricalGradient(space.put(logPolicy), classes, taken, space.put(entropies), space.put(dLogProbs), dEntropy, at, n)
  space.take(at, dLogits)
}

/** One action per row of `mean` [n, a] into `actions` [n, a], with log standard deviations `logStd` [a]. */
export function gaussianActions(mean: Float32Array, logStd: Float32Array, random: RowRandom, actions: Float32Array): void {
  requireLength('mean', mean, actions.length)
  if (random.rows !== undefined) {
    const rowOf = (values: Float32Array, row: number) => values.subarray(row * logStd.length, (row + 1) * logStd.length)
    for (const [row, own] of random.rows.entries()) gaussianActions(rowOf(mean, row), logStd, own, rowOf(actions, row))
    return
  }
  const space = workspace()
  const at = space.noise(random, actions.length)
  space.kernels.gaussianActions(space.put(mean), space.put(logStd), at, actions.length / logStd.length, logStd.length)
  space.take(at, actions)
}

/**
 * Log-densities [n] of `actions` [n, a] under a Gaussian with `mean` [n, a] and independent components of log standard deviation `logStd`
 * [a].
 */
export function gaussianLogProbs(mean: Float32Array, logStd: Float32Array, actions: Float32Array, logProbs: Float32Array): void {
  const n = logProbs.length
  const width = logStd.length
  requireLength('mean', mean, n * width)
  requireLength('actions', actions, n * width)
  const space = workspace()
  const at = space.room(n)
  space.kernels.gaussianLogProbs(space.put(mean), space.put(logStd), space.put(actions), at, n, width)
  space.take(at, logProbs)
}

/** Differential entropy in nats of a diagonal Gaussian with log standard deviations `logStd` [a]; the same for every mean. */
export function gaussianEntropy(logStd: Float32Array): number {
  let sum = 0
  for (let k = 0; k < logStd.length; k++) sum += logStd[k]! + HALF_LOG_TWO_PI + 0.5
  return sum
}

/**
 * dL/d(mean) [n, a] and dL/d(logStd) [a] from dL/d(log-density) [n] and `dEntropy`, dL/d(entropy) of one sample, the same for all n:
 * d(log p)/d(mean) = z / std; d(log p)/d(logStd) = z^2 - 1; dH/d(logStd) = 1.
 */
export function gaussianGradient(
  mean: Float32Array,
  logStd: Float32Array,
  actions: Float32Array,
  dLogProbs: Float32Array,
  dEntropy: number,
  dMean: Float32Array,
  dLogStd: Float32Array,
): void {
  const n = dLogProbs.length
  const width = logStd.length
  requireLength('mean', mean, n * width)
  requireLength('actions', actions, n * width)
  requireLength('dMean', dMean, n * width)
  requireLength('dLogStd', dLogStd, width)
  const space = workspace()
  const meanAt = space.put(mean)
  const logStdAt = space.put(logStd)
  space.kernels.gaussianGradient(meanAt, logStdAt, space.put(actions), space.put(dLogProbs), dEntropy, n, width)
  space.take(meanAt, dMean)
  space.take(logStdAt, dLogStd)
}
