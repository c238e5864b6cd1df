/**
 * Compensates for the time that a received snapshot waits before it is averaged.
 *
 * Asynchronous peers publish at different times, so a snapshot waits for the receiver's next round while both peers keep learning.
 * Averaging it with the receiver's current parameters would undo part of what the receiver learned meanwhile. With k other peers whose
 * snapshots are half a round old, each peer would keep only 1 / (1 + k / (2 (k + 1))) of its progress, which is 0.70 for k = 7. The
 * snapshot is therefore compared with the receiver's parameters at the time of arrival, interpolated linearly between its last averaging
 * step and now.
 *
 * The interpolation is valid only if rounds are evenly spaced. A peer that makes all updates of an iteration in one burst, spanning several
 * rounds, is ahead of its average pace when it sends and behind it when it receives. Extrapolating its snapshot would overshoot.
 */
import { arrayMaths } from '../engines/wasm/kernels/arrays.ts'
import { EVEN_FACTOR, EVEN_ROUNDS } from './limits.ts'

/** Whether there are at least EVEN_ROUNDS rounds and they are roughly evenly spaced. `roundsAtMs` is in ascending order. */
export function cameEvenly(roundsAtMs: readonly number[]): boolean {
  if (roundsAtMs.length < EVEN_ROUNDS) return false
  const spans = roundsAtMs.slice(1).map((atMs, i) => atMs - roundsAtMs[i]!)
  return Math.max(...spans) <= EVEN_FACTOR * Math.min(...spans)
}

/**
 * The fraction of the interval from `fromMs` to `toMs` that lies after `atMs`, in [0, 1]. It is 0 if the interval is empty or `fromMs` is
 * unknown (-Infinity).
 */
export function shareAfter(atMs: number, fromMs: number, toMs: number): number {
  const span = toMs - fromMs
  if (!Number.isFinite(span) || span <= 0) return 0
  return Math.min(1, Math.max(0, (toMs - atMs) / span))
}

/**
 * Extrapolates a snapshot by `share` of this peer's own movement: returns theirs + share (to - from), all [n]. If `share` is 0, `theirs` is
 * returned without a copy.
 */
export function broughtForward(theirs: Float32Array, share: number, from: Float32Array, to: Float32Array): Float32Array {
  if (share === 0) return theirs
  const there = theirs.slice()
  arrayMaths().axpy(there, share, to)
  arrayMaths().axpy(there, -share, from)
  return there
}
