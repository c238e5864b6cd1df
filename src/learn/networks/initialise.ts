/**
 * Initial weights that are bit-identical on every machine for the same spec and seed: they use our own logarithm and cosine, sums in a
 * fixed order, and one random stream per layer.
 *
 * In the orthogonal scheme [Saxe et al. 2013, arXiv 1312.6120], kernels have gain sqrt(2) before tanh, ReLU and SiLU, 1 in a linear hidden
 * layer, and the head's own gain in its output layer; biases are 0. In the uniform scheme, kernels and biases lie within +-1 /
 * sqrt(inputs), as in PyTorch's Linear and Conv2d. Gains are 1 unless the spec gives another. Parameter vectors outside any layer,
 * such as `logStd`, start at their `initial` value. The biases that a table has for each row position start at 0.
 */

import type { Layer } from '../../engines/layout/layers.ts'
import { layout } from '../../engines/layout/layout.ts'
import type { NetworkSpec, Slice } from '../../ports/model.ts'
import { standardNormal } from '../../util/normal.ts'
import { type SeededRandom, seededRandom } from '../../util/random.ts'
import { MAX_ORTHOGONAL_WORK } from '../limits.ts'
import { flatCopySlices } from './tables.ts'
import { beginInUsefulRange } from './useful-range.ts'

export type InitialScheme = 'orthogonal' | 'uniform'

/** All initial parameters [parameterCount], in canonical (engine-independent) order. */
export function initialParameters(spec: NetworkSpec, seed: number, scheme: InitialScheme = 'orthogonal', flatCopyScale = 1): Float32Array {
  const whole = layout(spec)
  const parameters = new Float32Array(whole.parameterCount)
  const fill = (layer: Layer, outputGain: number | null) => {
    if (layer.kind !== 'conv' && layer.gain !== undefined)
      view(parameters, layer.gain).fill(layer.kind === 'layerNorm' ? layer.initialGain : 1)
    if (layer.kind === 'layerNorm') return
    const random = seededRandom(seed, 'weights', layer.kernel.name)
    const columns = layer.bias.length
    const rows = layer.kernel.length / columns
    const kernel = view(parameters, layer.kernel)
    if (scheme === 'uniform') for (const values of [kernel, view(parameters, layer.bias)]) uniform(values, 1 / Math.sqrt(rows), random)
    else orthogonal(kernel, rows, columns, outputGain ?? (layer.activation === 'linear' ? 1 : Math.SQRT2), random)
  }
  for (const { parts, torso, memory, heads, vectors } of whole.critics === null ? [whole] : [whole, whole.critics]) {
    for (const layer of [...parts.flatMap((part) => part.layers), ...torso]) fill(layer, null)
    for (const { table } of parts) if (table !== null) for (const layer of [table.first, table.second]) fill(layer, null)
    if (memory !== null) for (const layer of [memory.input, memory.state]) fill(layer, null)
    for (const head of heads) {
      for (const [index, layer] of head.layers.entries()) fill(layer, index === head.layers.length - 1 ? head.gain : null)
      for (const { context, output } of head.rows) {
        fill(context, null)
        fill(output, head.gain)
      }
    }
    for (const vector of vectors) view(parameters, vector.slice).fill(vector.initial)
  }
  for (const { offset, length } of flatCopySlices(spec)) for (let i = offset; i < offset + length; i++) parameters[i]! *= flatCopyScale
  beginInUsefulRange(spec, parameters)
  return parameters
}

/**
 * Fills `kernel` [rows, columns] with `gain` times a random orthonormal set: the shorter side's vectors, Gaussian, made orthonormal by
 * modified Gram-Schmidt in float64 (R's diagonal is positive, so the set is uniformly distributed). A kernel too large for that gets
 * independent Gaussians of the same variance, which are nearly orthogonal in so many dimensions.
 */
function orthogonal(kernel: Float32Array, rows: number, columns: number, gain: number, random: SeededRandom): void {
  const count = Math.min(rows, columns)
  const length = Math.max(rows, columns)
  if (count * count * length > MAX_ORTHOGONAL_WORK) {
    normal(kernel, gain / Math.sqrt(length), random)
    return
  }
  const vectors: Float64Array[] = []
  for (let i = 0; i < count; i++) {
    const vector = Float64Array.from({ length }, () => standardNormal(random))
    for (const earlier of vectors) {
      const along = dot(vector, earlier)
      for (let k = 0; k < length; k++) vector[k]! -= along * earlier[k]!
    }
    const norm = Math.sqrt(dot(vector, vector))
    for (let k = 0; k < length; k++) vector[k]! /= norm
    vectors.push(vector)
  }
  for (let row = 0; row < rows; row++) {
    for (let column = 0; column < columns; column++) {
      kernel[row * columns + column] = gain * (rows >= columns ? vectors[column]![row]! : vectors[row]![column]!)
    }
  }
}

function uniform(values: Float32Array, bound: number, random: SeededRandom): void {
  for (let i = 0; i < values.length; i++) values[i] = bound * (2 * random.uniform() - 1)
}

function normal(kernel: Float32Array, deviation: number, random: SeededRandom): void {
  for (let i = 0; i < kernel.length; i++) kernel[i] = deviation * standardNormal(random)
}

function dot(a: Float64Array, b: Float64Array): number {
  let sum = 0
  for (let i = 0; i < a.length; i++) sum += a[i]! * b[i]!
  return sum
}

function view(parameters: Float32Array, slice: Slice): Float32Array {
  return parameters.subarray(slice.offset, slice.offset + slice.length)
}
