import { squaredDistance, sumOfSquares } from '../../src/average/distance.ts'

/** ||a - b|| / ||b|| */
export function relativeDistance(a: Float32Array, b: Float32Array): number {
  return Math.sqrt(squaredDistance(a, b) / sumOfSquares(b))
}
