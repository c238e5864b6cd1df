/**
 * Samples of a tanh-squashed Gaussian (squashed.ts) for learners, computed by the engine's WebAssembly kernels, with their log-densities
 * and reparameterised gradients. Mean, log standard deviation and noise are [n, width]. A wrong length throws the GrapevineError `shape`.
 */
import { workspace } from '../../engines/wasm/kernels/workspace.ts'
import type { Random } from '../../ports/random.ts'
import { requireLength } from '../../util/shapes.ts'
import { LOG_STD_BOUNDS } from './squashed.ts'

const [LEAST, MOST] = LOG_STD_BOUNDS

/** Fills `noise` with standard normal samples. */
export function drawNoise(random: Random, noise: Float32Array): void {
  const space = workspace()
  space.take(space.noise(random, noise.length), noise)
}

/** The actions of `noise` into `actions` [n, width], and their log-densities, log N(u) - sum log(1 - tanh(u)^2), into `logProbs` [n]. */
export function squashedSample(
  mean: Float32Array,
  logStd: Float32Array,
  noise: Float32Array,
  actions: Float32Array,
  logProbs: Float32Array,
): void {
  const n = logProbs.length
  const width = Math.floor(actions.length / n)
  requireLength('actions', actions, n * width)
  requireLength('mean', mean, actions.length)
  requireLength('logStd', logStd, actions.length)
  requireLength('noise', noise, actions.length)
  const space = workspace()
  const at = space.put(mean)
  const logProbsAt = space.room(n)
  space.kernels.squashedSample(at, space.put(logStd), space.put(noise), logProbsAt, n, width, LEAST, MOST)
  space.take(at, actions)
  space.take(logProbsAt, logProbs)
}

/** dL/d(mean) and dL/d(logStd) [n, width] from dL/d(action) [n, width] and `dLogProb`, dL/d(log-density) of every sample. */
export function squashedGradient(
  mean: Float32Array,
  logStd: Float32Array,
  noise: Float32Array,
  dActions: Float32Array,
  dLogProb: number,
  dMean: Float32Array,
  dLogStd: Float32Array,
): void {
  requireLength('logStd', logStd, mean.length)
  requireLength('noise', noise, mean.length)
  requireLength('dActions', dActions, mean.length)
  requireLength('dMean', dMean, mean.length)
  requireLength('dLogStd', dLogStd, mean.length)
  const space = workspace()
  const meanAt = space.put(mean)
  const logStdAt = space.put(logStd)
  space.kernels.squashedGradient(meanAt, logStdAt, space.put(noise), space.put(dActions), dLogProb, mean.length, LEAST, MOST)
  space.take(meanAt, dMean)
  space.take(logStdAt, dLogStd)
}
