/**
 * Initialises a new run with an earlier run's weights. Slices (named weight tensors) with the same name and shape are copied; the others
 * keep their initial values.
 */
import type { Slice } from '../../ports/model.ts'
import type { Tensor } from '../../ports/tensors.ts'

export interface TakenOver {
  /** A new array with all parameters, laid out like `initial`. */
  readonly parameters: Float32Array
  readonly taken: readonly string[]
  /** Slices of the network that keep their initial values, each with the reason. */
  readonly left: readonly string[]
}

/** `initial` holds the new network's initial parameters, at the offsets that `slices` give. `tensors` are the earlier run's. */
export function takeOver(slices: readonly Slice[], initial: Float32Array, tensors: Readonly<Record<string, Tensor>>): TakenOver {
  const parameters = initial.slice()
  const taken: string[] = []
  const left: string[] = []
  for (const { name, shape, offset } of slices) {
    const tensor = Object.hasOwn(tensors, name) ? tensors[name] : undefined
    if (!(tensor?.data instanceof Float32Array)) left.push(`${name} (not there)`)
    else if (String(tensor.shape) !== String(shape)) left.push(`${name} (${tensor.shape.join('x')} there, ${shape.join('x')} here)`)
    else if (!tensor.data.every(Number.isFinite)) left.push(`${name} (not finite)`)
    else {
      parameters.set(tensor.data, offset)
      taken.push(name)
    }
  }
  return { parameters, taken, left }
}
