/**
 * The `broadcast` strategy: every peer publishes a parameter snapshot, and averages with the newest unused snapshot from each other peer.
 * If all peers run in lock step and no message is lost, the swarm's mean is preserved, and every replica equals that mean after one round.
 * On a graph, a peer gives the weight 1/(k + 1) to itself and to each of its k neighbours.
 */
import { GrapevineError } from '../util/errors.ts'

/**
 * Computes out = sum_j c_j (theirs_j - mine) / (k + 1), where all vectors are [n] and k = theirs.length >= 1. `theirs` are the other peers'
 * decoded snapshots, and `mine` is this peer's last published snapshot, encoded and decoded in the same way. `factors` are the clip factors
 * c [k] (robust.ts), 1 without clipping. `out` is overwritten, and may be `mine` or one of `theirs`. Throws `shape` (fault local).
 */
export function broadcastDelta(
  theirs: readonly Float32Array[],
  mine: Float32Array,
  out: Float32Array,
  factors: readonly number[] = theirs.map(() => 1),
): void {
  const n = mine.length
  const k = theirs.length
  requireSnapshots(theirs, n, out, factors)
  // A factor of 0 marks a snapshot with non-finite values. Such a snapshot must be skipped, because 0 times NaN or infinity is NaN.
  const used = theirs.filter((_, j) => factors[j] !== 0)
  const weights = Float64Array.from(
    factors.filter((factor) => factor !== 0),
    (factor) => factor / (k + 1),
  )
  for (let i = 0; i < n; i++) {
    const x = mine[i]!
    let sum = 0
    for (let j = 0; j < used.length; j++) sum += weights[j]! * (used[j]![i]! - x)
    out[i] = sum
  }
}

/** Throws `shape` unless there is at least one snapshot, each has a factor, and all vectors have `n` values. */
export function requireSnapshots(theirs: readonly Float32Array[], n: number, out: Float32Array, factors: readonly number[]): void {
  if (theirs.length > 0 && factors.length === theirs.length && [out, ...theirs].every(({ length }) => length === n)) return
  throw new GrapevineError('shape', 'local', `A mix needs at least one vector of ${n} values; this is a bug of ours.`)
}
