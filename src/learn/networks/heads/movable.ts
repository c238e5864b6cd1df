/**
 * Keeps a Gaussian policy able to learn, by changing the gradient of its outputs `mean` and `logStd`. Without noise, or with a mean so far
 * beyond a bound that every sample is clipped, all actions are the same, and no reward can point to a better action.
 */
import type { Space } from '../../../envs/contract/types.ts'
import type { NetworkSpec } from '../../../ports/model.ts'
import { exp } from '../../../util/maths.ts'
import type { Outputs } from './head.ts'

/**
 * The lower limits of the standard deviation, as logarithms of fractions of its initial value. A run `always` keeps a hundredth.
 * `fineTuning` begins with at least a tenth, which finds a nearby optimum and hardly disturbs the trained policy.
 */
const LOG_LEAST_NOISE = { always: -4.6, fineTuning: -2.3 }

/**
 * A mean more than `deviations` standard deviations beyond an action bound is pulled back. At that distance one sample in forty still lies
 * inside the bounds, and the greedy action is the bound either way. The pull is as strong as the gradient from a standardised advantage of
 * size `advantage`.
 */
const BEYOND_BOUND = { deviations: 2, advantage: 0.03 }

/** The lower limit of the log standard deviation. Minus infinity if the network has no vector `logStd`. */
export function leastLogStd({ vectors }: NetworkSpec, when: keyof typeof LOG_LEAST_NOISE): number {
  return (vectors.find(({ name }) => name === 'logStd')?.initial ?? Number.NEGATIVE_INFINITY) + LOG_LEAST_NOISE[when]
}

/** Clips the gradient so that a log standard deviation below `least` can only rise. */
export function keepNoise(outputs: Outputs, least: number): void {
  const gradient = outputs.outputGradient('logStd')
  for (const [k, logStd] of outputs.output('logStd').entries()) if (logStd < least) gradient[k] = Math.min(0, gradient[k]!)
}

/** Adds a gradient that pulls back the means that lie far beyond an action bound. Rows flagged in `absent` are left alone. */
export function drawBackMeans(outputs: Outputs, { low, high }: Exclude<Space, { kind: 'discrete' }>, absent: Uint8Array | null): void {
  const [means, gradient] = [outputs.output('mean'), outputs.outputGradient('mean')]
  const rows = means.length / low.length
  const present = rows - (absent?.reduce((sum, flag) => sum + flag, 0) ?? 0)
  for (const [k, logStd] of outputs.output('logStd').entries()) {
    const std = exp(logStd)
    const [least, most] = [low[k]! - BEYOND_BOUND.deviations * std, high[k]! + BEYOND_BOUND.deviations * std]
    const pull = BEYOND_BOUND.advantage / std / present
    for (let row = 0, at = k; row < rows; row++, at += low.length) {
      if (means[at]! > most && absent?.[row] !== 1) gradient[at]! += pull
      else if (means[at]! < least && absent?.[row] !== 1) gradient[at]! -= pull
    }
  }
}
