/**
 * Compares a snapshot that has waited with the reader as it was when the snapshot came.
 *
 * Peers that run freely publish at moments of their own, and a snapshot waits for its reader's next round while both go on learning. The plain
 * difference to the reader's present replica would take back what the reader learned meanwhile: with k others whose snapshots are half a round old,
 * every peer advances by 1 / (1 + k / (2 (k + 1))) of what it learns, which is 0.70 with seven others. The reader's replica of that earlier moment is
 * taken from the straight line between its last mix and now.
 *
 * That line is right only where rounds come evenly. A peer that makes all updates of an iteration in a burst, with several rounds in it, is ahead of
 * its mean pace when it sends and behind it when it reads, and bringing its snapshot forward would overshoot.
 */
import { arrayMaths } from '../engines/wasm/kernels/arrays.ts'
import { EVEN_FACTOR, EVEN_ROUNDS } from './limits.ts'

/** Whether these rounds [ms, the latest last], EVEN_ROUNDS or more, came at about the same distance from each other. */
export function cameEvenly(roundsAtMs: readonly number[]): boolean {
  if (roundsAtMs.length < EVEN_ROUNDS) return false
  const spans = roundsAtMs.slice(1).map((atMs, i) => atMs - roundsAtMs[i]!)
  return Math.max(...spans) <= EVEN_FACTOR * Math.min(...spans)
}

/** Of the time between `fromMs` and `toMs`, the share after `atMs`, in [0, 1]; 0 where they are not apart, or `fromMs` is not known (-Infinity). */
export function shareAfter(atMs: number, fromMs: number, toMs: number): number {
  const span = toMs - fromMs
  if (!Number.isFinite(span) || span <= 0) return 0
  return Math.min(1, Math.max(0, (toMs - atMs) / span))
}

/** theirs + share (to - from), all [n]: where `theirs` would be, had it moved for the last `share` of our way as we have. `theirs` itself for 0. */
export function broughtForward(theirs: Float32Array, share: number, from: Float32Array, to: Float32Array): Float32Array {
  if (share === 0) return theirs
  const there = theirs.slice()
  arrayMaths().axpy(there, share, to)
  arrayMaths().axpy(there, -share, from)
  return there
}
