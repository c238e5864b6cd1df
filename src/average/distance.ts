/** Euclidean distances and means of parameter vectors. A "replica" is one peer's copy of the model's parameters. */
import { requireLength } from '../util/shapes.ts'

type Vector = Float32Array | Float64Array

/** ||a - b||^2, both [n]. Throws `shape` (fault local). */
export function squaredDistance(a: Vector, b: Vector): number {
  requireLength('replica', a, b.length)
  let sum = 0
  let i = 0
  // Unrolled for speed. The additions keep the order of a plain loop, because deterministic runs depend on that order.
  for (const last = a.length - 4; i <= last; i += 4) {
    const d0 = a[i]! - b[i]!
    const d1 = a[i + 1]! - b[i + 1]!
    const d2 = a[i + 2]! - b[i + 2]!
    const d3 = a[i + 3]! - b[i + 3]!
    sum = sum + d0 * d0 + d1 * d1 + d2 * d2 + d3 * d3
  }
  for (; i < a.length; i++) sum += square(a[i]! - b[i]!)
  return sum
}

/** ||values||^2 */
export function sumOfSquares(values: Vector): number {
  let sum = 0
  for (let i = 0; i < values.length; i++) sum += values[i]! * values[i]!
  return sum
}

/** Coordinate-wise mean of at least one replica, each [n], as float64 [n]. */
export function meanOf(replicas: readonly Vector[]): Float64Array {
  const mean = new Float64Array(replicas[0]!.length)
  for (const replica of replicas) requireLength('replica', replica, mean.length)
  let next = 0
  for (; next + 4 <= replicas.length; next += 4) addFour(mean, replicas.slice(next, next + 4) as Four)
  for (const replica of replicas.slice(next)) for (let i = 0; i < mean.length; i++) mean[i]! += replica[i]!
  for (let i = 0; i < mean.length; i++) mean[i]! /= replicas.length
  return mean
}

/** Four replicas. Processing four in one loop takes half the time of four loops, and gives bit-identical results. */
type Four = [Vector, Vector, Vector, Vector]

function addFour(sums: Float64Array, [a, b, c, d]: Four): void {
  for (let i = 0; i < sums.length; i++) sums[i] = sums[i]! + a[i]! + b[i]! + c[i]! + d[i]!
}

/** Returns `sum` plus the squared distances of the four replicas from `mean`. */
function addFourDistances(sum: number, mean: Float64Array, [a, b, c, d]: Four): number {
  let ofA = 0
  let ofB = 0
  let ofC = 0
  let ofD = 0
  for (let i = 0; i < mean.length; i++) {
    const middle = mean[i]!
    ofA += square(a[i]! - middle)
    ofB += square(b[i]! - middle)
    ofC += square(c[i]! - middle)
    ofD += square(d[i]! - middle)
  }
  return sum + ofA + ofB + ofC + ofD
}

const square = (value: number) => value * value

/**
 * The consensus distance: the root mean square of (x_i - mean) over all parameters and replicas. `relative` is that distance divided by the
 * root mean square of the mean replica, or null if the mean is all zero.
 */
export function exactConsensusDistance(replicas: readonly Float32Array[]): { readonly distance: number; readonly relative: number | null } {
  const mean = meanOf(replicas)
  const norm = sumOfSquares(mean)
  let deviation = 0
  let next = 0
  for (; next + 4 <= replicas.length; next += 4) deviation = addFourDistances(deviation, mean, replicas.slice(next, next + 4) as Four)
  for (const replica of replicas.slice(next)) deviation += squaredDistance(replica, mean)
  const distance = Math.sqrt(deviation / (replicas.length * mean.length))
  return { distance, relative: norm === 0 ? null : distance / Math.sqrt(norm / mean.length) }
}
