/** Keeps the meaning of integer actions when a new run starts from a policy whose integer Box actions had other bounds. */
import { countsOf } from '../../envs/contract/options/integers.ts'
import type { IntegerPart } from '../../ports/files.ts'
import type { InitialWeights } from '../../ports/tensors.ts'

/**
 * An action value that the policy was not trained with gets the output of the nearest trained value, minus `each` for every unit of
 * distance, and minus `most` at the most. So the policy at first tries only new values near the trained ones.
 */
const NEW_VALUE_PENALTY = { each: 2, most: 10 }

/** Rearranges the last layer's outputs so that each integer action value keeps its weights. `here` has the new run's integer actions. */
export function inIntegersOf(weights: InitialWeights, here: readonly IntegerPart[] = []): InitialWeights {
  const head = 'logits/bias' in weights.tensors ? 'logits' : 'advantage'
  const { [`${head}/kernel`]: kernel, [`${head}/bias`]: bias } = weights.tensors
  if (!kernel || !bias) return weights
  const outputs = Array.from(bias.data, (_, from) => ({ from, beyond: 0 }))
  for (const trained of weights.environment?.spaces?.integers?.toReversed() ?? []) {
    const now = here.find(({ name }) => name === trained.name)
    if (trained.firstOutput === undefined || now?.firstOutput === undefined || now.low.length !== trained.low.length) continue
    let first = trained.firstOutput
    const moved = countsOf(trained).flatMap((count, i) => {
      first += count
      return Array.from({ length: countsOf(now)[i]! }, (_, k) => {
        const index = now.low[i]! + k - trained.low[i]!
        return { from: first - count + Math.min(count - 1, Math.max(0, index)), beyond: Math.max(0, -index, index - count + 1) }
      })
    })
    outputs.splice(trained.firstOutput, first - trained.firstOutput, ...moved)
  }
  const [inputs, width] = [kernel.shape[0]!, outputs.length]
  const weightAt = (at: number): number => kernel.data[Math.floor(at / width) * bias.data.length + outputs[at % width]!.from]!
  const biases = Float32Array.from(
    outputs,
    ({ from, beyond }) => bias.data[from]! - Math.min(NEW_VALUE_PENALTY.most, beyond * NEW_VALUE_PENALTY.each),
  )
  const converted = {
    [`${head}/kernel`]: { shape: [inputs, width], data: Float32Array.from({ length: inputs * width }, (_, at) => weightAt(at)) },
    [`${head}/bias`]: { shape: [width], data: biases },
  }
  return { ...weights, tensors: { ...weights.tensors, ...converted } }
}
