/**
 * Samples actions from a Gaussian that tanh squashes into [-1, 1]: a = tanh(mean + std noise). This uses none of the engine's WebAssembly
 * kernels, because saved policies run without them; learners use squashed-samples.ts. [Haarnoja et al. 2018, arXiv 1801.01290, appendix C]
 */
import type { RowRandom } from '../../ports/random.ts'
import { exp, tanh } from '../../util/maths.ts'
import { standardNormal } from '../../util/normal.ts'
import { requireLength } from '../../util/shapes.ts'

/**
 * Log standard deviations are clamped to this range. Below it all actions are the same, and above it all lie at the bounds.
 * [Stable-Baselines3]
 */
export const LOG_STD_BOUNDS = [-20, 2] as const
const [LEAST_LOG_STD, MOST_LOG_STD] = LOG_STD_BOUNDS

/** Draws `actions`; all arrays are [n, width]. `colour` may replace the white noise of each element with correlated noise. */
export function squashedActions(
  random: RowRandom,
  mean: Float32Array,
  logStd: Float32Array,
  actions: Float32Array,
  colour = (_index: number, white: number): number => white,
): void {
  requireLength('mean', mean, actions.length)
  requireLength('logStd', logStd, actions.length)
  for (let i = 0; i < actions.length; i++) {
    const deviation = exp(Math.min(Math.max(logStd[i]!, LEAST_LOG_STD), MOST_LOG_STD))
    const own = random.rows?.[Math.floor((i * random.rows.length) / actions.length)] ?? random
    actions[i] = tanh(mean[i]! + deviation * colour(i, Math.fround(standardNormal(own))))
  }
}
