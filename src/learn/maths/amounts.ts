/**
 * Smooths the gradient of the logits over neighbouring actions, for a discrete action that is an ordered quantity (an amount). Otherwise
 * each of a hundred amounts is learned from its own few samples, and noise decides which is the greedy one. The filter is positive
 * definite, so it changes how fast the logits move, and not where their gradient vanishes.
 */
import type { Space } from '../../envs/contract/types.ts'
import { exp } from '../../util/maths.ts'

/** The distance at which a neighbour's weight has fallen to 1 / e, as a share of the number of values. */
const WIDTH = 0.05
/** The weight of a logit's own gradient, which is added to the smoothed one so that a single good value can still stand out. */
const OWN_SHARE = 0.1

/** Filters `dLogits` [n, all components' logits] in place, for the components that `space` calls ordered. */
export function smoothAmounts(space: Space, dLogits: Float32Array): void {
  if (space.kind === 'box' || space.ordered === undefined) return
  const choices = space.kind === 'discrete' ? [space.n] : space.choices
  const fromBelow = new Float64Array(Math.max(...choices))
  for (let from = 0, k = 0; from < dLogits.length; from += choices[k]!, k = (k + 1) % choices.length)
    if (space.ordered[k]) smooth(dLogits.subarray(from, from + choices[k]!), fromBelow)
}

/** Convolves `values` with decay^|distance|, in one pass from each side. */
function smooth(values: Float32Array, fromBelow: Float64Array): void {
  const decay = exp(-1 / (WIDTH * values.length))
  const weight = (1 - decay) / (1 + decay)
  fromBelow[0] = values[0]!
  for (let i = 1; i < values.length; i++) fromBelow[i] = decay * fromBelow[i - 1]! + values[i]!
  let fromAbove = 0
  for (let i = values.length - 1; i >= 0; i--) {
    const own = values[i]!
    values[i] = OWN_SHARE * own + weight * (fromBelow[i]! + fromAbove)
    fromAbove = decay * (fromAbove + own)
  }
}
