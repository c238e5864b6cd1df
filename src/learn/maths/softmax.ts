import { exp } from '../../util/maths.ts'

/** The probabilities of one row of logits, to be shown or measured; training uses the engine's WebAssembly kernels instead. */
export function softmax(logits: readonly number[]): number[] {
  const most = Math.max(...logits)
  const weights = logits.map((logit) => exp(logit - most))
  const sum = weights.reduce((total, weight) => total + weight, 0)
  return weights.map((weight) => weight / sum)
}
