/**
 * One optimiser step, computed by the kernels (the engine's compiled SIMD routines). This file writes the coefficients in the order that
 * kernels/assembly/optimisers.ts expects.
 */

import type { OptimiserSpec } from '../engine.ts'
import type { KernelExports } from './kernels/load.ts'

/** The size of the coefficient buffer in floats. Adam needs ten. */
export const COEFFICIENTS = 16

/**
 * Moments up to this magnitude are flushed to 0, before they become denormal (below 1.2e-38) and slow. That changes a parameter by less
 * than 1e-18 times the learning rate, even with the smallest allowed epsilon, 1e-12.
 */
const LEAST_MOMENT = 1e-30

/**
 * Applies one optimiser step to `parameters`. `parameters`, `gradient` and the optimiser's moments `first` and `second` are addresses of
 * arrays of `size` floats. `k` lies in the kernels' memory, and holds the step's coefficients.
 */
export function takeStep(
  kernels: KernelExports,
  k: Float32Array,
  { kind }: OptimiserSpec,
  parameters: number,
  gradient: number,
  first: number,
  second: number,
  size: number,
): void {
  if (kind === 'sgd' || kind === 'rmsprop') kernels[kind](parameters, gradient, first, size, k.byteOffset)
  else kernels.adam(parameters, gradient, first, second, size, k.byteOffset)
}

/** Writes the coefficients of step number `count`, from 1, to `k`. The step first multiplies the gradient by `scale`. */
export function writeCoefficients(k: Float32Array, spec: OptimiserSpec, count: number, learningRate: number, scale: number): void {
  k[0] = scale
  switch (spec.kind) {
    case 'sgd':
      k[1] = spec.momentum
      k[2] = -learningRate
      k[3] = LEAST_MOMENT
      return
    case 'rmsprop':
      k[1] = spec.decay
      k[2] = 1 - spec.decay
      k[3] = -learningRate
      k[4] = spec.epsilonInside ? spec.epsilon : 0
      k[5] = spec.epsilonInside ? 0 : spec.epsilon
      k[6] = LEAST_MOMENT
      return
    case 'adam':
    case 'adamw':
      k[1] = spec.beta1
      k[2] = 1 - spec.beta1
      k[3] = spec.beta2
      k[4] = 1 - spec.beta2
      k[5] = -learningRate / (1 - power(spec.beta1, count))
      k[6] = 1 / Math.sqrt(1 - power(spec.beta2, count))
      k[7] = spec.epsilon
      k[8] = spec.kind === 'adamw' ? 1 - learningRate * spec.weightDecay : 1
      k[9] = LEAST_MOMENT
  }
}

/** base^exponent for a whole exponent by repeated squaring. Unlike Math.pow, this gives the same bits on every machine. */
function power(base: number, exponent: number): number {
  let result = 1
  for (let factor = base, rest = exponent; rest > 0; rest = Math.floor(rest / 2), factor *= factor) if (rest % 2 === 1) result *= factor
  return result
}
