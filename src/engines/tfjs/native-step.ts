/** Adam and RMSProp of ../optimisers.ts as native TensorFlow's fused operations, in float32. Call these inside `tidy`. */
import { pow } from '../../util/maths.ts'
import type { OptimiserSpec } from '../engine.ts'
import type { TensorArena } from './arena.ts'
import type { TfjsBackend } from './backend.ts'

type NativeSpec = Extract<OptimiserSpec, { kind: 'adam' | 'rmsprop' }>

export function hasNativeStep(spec: OptimiserSpec): spec is NativeSpec {
  return spec.kind === 'adam' || (spec.kind === 'rmsprop' && spec.epsilonInside)
}

/** Like `clipGlobalNorm`, for a gradient in native tensors. */
export function clipTensors({ tf, native }: TfjsBackend, gradient: TensorArena, maxNorm: number | null): number {
  const tensors = gradient.tensors()
  const norm = Math.sqrt(2 * tensors.reduce((sum, tensor) => sum + native!.run('L2Loss', tensor).dataSync()[0]!, 0))
  if (maxNorm !== null && norm > maxNorm && Number.isFinite(norm)) {
    const scale = tf.scalar(maxNorm / norm)
    gradient.setTensors(tensors.map((tensor) => native!.run('Mul', tensor, scale)))
  }
  return norm
}

/**
 * Like `optimiserStep`, with one learning rate per slice. `state` holds the parameters and two moments. RMSProp uses the second moment only
 * as scratch.
 */
export function stepVariables(
  { tf, native }: TfjsBackend,
  spec: NativeSpec,
  count: number,
  state: readonly TensorArena[],
  gradient: TensorArena,
  rates: Float64Array,
): void {
  const variables = state.map((arena) => arena.variables())
  const scalars = (...values: number[]) => values.map((value) => tf.scalar(value))
  const isAdam = spec.kind === 'adam'
  // TensorFlow's Adam adds epsilon before the bias correction, unlike ours. So the correction is folded into the rate and epsilon here, and
  // TensorFlow's own is disabled by passing 0 for both beta powers.
  const [first, second] = isAdam ? [1 - pow(spec.beta1, count), Math.sqrt(1 - pow(spec.beta2, count))] : [1, 1]
  const powers = isAdam ? scalars(0, 0) : []
  const settings = isAdam ? scalars(spec.beta1, spec.beta2, spec.epsilon * second) : scalars(spec.decay, 0, spec.epsilon)
  const operation = isAdam ? 'ResourceApplyAdam' : 'ResourceApplyRMSProp'
  for (const [i, tensor] of gradient.tensors().entries())
    native!.update(operation, ...variables.map((all) => all[i]!), ...powers, tf.scalar((rates[i]! * second) / first), ...settings, tensor)
}
