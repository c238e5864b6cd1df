/**
 * Count sketches of parameter vectors. A sketch is a short random projection that approximately preserves Euclidean distances. Peers send
 * sketches in their heartbeats, to estimate how far their parameters are apart without transferring them.
 */
import { seededRandom } from '../util/random.ts'
import { requireLength } from '../util/shapes.ts'
import { SKETCH_BUCKETS } from '../wire/limits.ts'
import { meanOf, squaredDistance, sumOfSquares } from './distance.ts'
import { FAR_RATIO, LEAST_FAR, MOST_HEAD_START, OUTLIER_RATIO } from './limits.ts'

/**
 * Sketches the difference between given parameters and the initial ones. Sketchers with the same key (a run id or a secret) use the same
 * projection. A sketcher uses 2 bytes of memory per parameter.
 */
export class Sketcher {
  readonly dimension: number
  /** The sketch of the initial parameters. */
  readonly #origin: Float64Array
  /**
   * For each coordinate, the bucket in the low 8 bits and the sign in the ninth. The value indexes an array of positive sums followed by
   * negative sums.
   */
  readonly #table: Uint16Array

  constructor(key: string, initial: Float32Array) {
    this.dimension = initial.length
    this.#table = new Uint16Array(initial.length)
    const random = seededRandom('sketch', key)
    for (let i = 0; i < initial.length; i++) this.#table[i] = random.uint32() >>> 23
    this.#origin = this.#project(initial)
  }

  /** Maps `parameters` [dimension] to a sketch [SKETCH_BUCKETS], in one pass with float64 sums. Throws `shape` (fault local). */
  sketch(parameters: Float32Array): Float32Array {
    requireLength('parameters', parameters, this.dimension)
    const sums = this.#project(parameters)
    for (let b = 0; b < SKETCH_BUCKETS; b++) sums[b]! -= this.#origin[b]!
    return new Float32Array(sums)
  }

  #project(values: Float32Array): Float64Array {
    const sums = new Float64Array(2 * SKETCH_BUCKETS)
    const table = this.#table
    for (let i = 0; i < values.length; i++) sums[table[i]!]! += values[i]!
    for (let b = 0; b < SKETCH_BUCKETS; b++) sums[b]! -= sums[b + SKETCH_BUCKETS]!
    return sums.subarray(0, SKETCH_BUCKETS)
  }
}

/**
 * Estimates the consensus distance, which is the root mean square of (x_i - mean) over `dimension` parameters and all peers. It needs at
 * least one sketch [SKETCH_BUCKETS]. Sketches far from the coordinate-wise median (by more than OUTLIER_RATIO times the median distance)
 * are ignored, so that fake peers cannot distort the estimate.
 */
export function consensusDistance(sketches: readonly Float32Array[], dimension: number): number {
  const kept = withoutOutliers(sketches)
  const mean = meanOf(kept)
  return Math.sqrt(kept.reduce((sum, sketch) => sum + squaredDistance(sketch, mean), 0) / kept.length) / Math.sqrt(dimension)
}

/** The median of `values`: the mean of the two middle values if their number is even, and NaN if there are none. */
export function median(values: readonly number[]): number {
  return middleOf([...values].sort((a, b) => a - b))
}

function middleOf(sorted: ArrayLike<number>): number {
  const middle = sorted.length >>> 1
  if (sorted.length === 0) return Number.NaN
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2
}

/** Coordinate-wise median of at least one sketch. */
export function medianSketch(sketches: readonly Float32Array[]): Float64Array {
  const column = new Float32Array(sketches.length)
  return new Float64Array(SKETCH_BUCKETS).map((_, bucket) => {
    for (let i = 0; i < column.length; i++) column[i] = sketches[i]![bucket]!
    return middleOf(column.sort())
  })
}

interface VersionedSketch {
  readonly sketch: Float32Array
  /** The number of updates that produced the sketched parameters. */
  readonly version: number
}

/**
 * Whether `one` is too far from the median of `others` (at least one) to be a replica of the same run. The limit is FAR_RATIO times the
 * largest of three distances: the spread of `others`; their median's distance from the `initial` parameters, scaled up if `one` has more
 * updates; and LEAST_FAR times the norm of `initial`.
 */
export function isFarFrom(one: VersionedSketch, others: readonly VersionedSketch[], initial: Float32Array): boolean {
  const centre = medianSketch(others.map(({ sketch }) => sketch))
  const spread = median(others.map(({ sketch }) => Math.sqrt(squaredDistance(sketch, centre))))
  const headStart = one.version / Math.max(1, median(others.map(({ version }) => version)))
  const travelled = Math.sqrt(sumOfSquares(centre)) * Math.min(MOST_HEAD_START, Math.max(1, headStart))
  const least = LEAST_FAR * Math.sqrt(sumOfSquares(initial))
  const distance = Math.sqrt(squaredDistance(one.sketch, centre))
  // A distance that is not finite counts as far.
  return !(distance <= FAR_RATIO * Math.max(spread, travelled, least))
}

function withoutOutliers(sketches: readonly Float32Array[]): readonly Float32Array[] {
  const centre = medianSketch(sketches)
  const distances = sketches.map((sketch) => Math.sqrt(squaredDistance(sketch, centre)))
  const limit = OUTLIER_RATIO * median(distances)
  return sketches.filter((_, i) => distances[i]! <= limit)
}
