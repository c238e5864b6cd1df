/**
 * Decides which plays are needed to record a run's sample, and to check an environment against that sample. Each play has a new instance
 * in a new process or thread, so that nothing carries over from one play to the next.
 */

import { coverage, type Difference, firstDifference, repeated } from './compare.ts'
import { changesTask } from './hash-order.ts'
import { CONFIRMING_PLAYS } from './limits.ts'
import type { Play } from './play.ts'
import { differingSum, type Sums } from './sums.ts'

/**
 * Plays `sample` again, or new random episodes if `sample` is null. A `hashSeed` replaces the usual PYTHONHASHSEED of Python's workers.
 * Rejects if the environment cannot be created.
 */
export type PlayApart = (sample: Play | null, hashSeed?: number) => Promise<Play>

export interface Recorded {
  /** What repeats. */
  readonly play: Play
  /** Set if the environment repeats itself with one hash seed of Python, and differs with another. */
  readonly byHashSeed: Difference | null
  /** Set if that difference proves that the task itself depends on the hash seed. */
  readonly changesTask?: true
}

/**
 * Plays new episodes, and then again with each of `hashSeeds`. An undefined one stands for the usual seed, as does an empty list. The
 * repetitions run `atOnce` if instances are known to be independent.
 */
export async function recordSample(playApart: PlayApart, hashSeeds: readonly (number | undefined)[], atOnce = false): Promise<Recorded> {
  const first = await playApart(null)
  const others = atOnce ? await Promise.all(hashSeeds.map((hashSeed) => playApart(first, hashSeed))) : []
  let play = first
  for (const hashSeed of hashSeeds.length > 0 ? hashSeeds : [undefined]) {
    const other = others.shift() ?? (await playApart(first, hashSeed))
    if (hashSeed === undefined || firstDifference(play, other) === null) {
      play = repeated(play, other)
      continue
    }
    // Either the hash seed or unseeded randomness made the difference. Only the effect of a hash seed repeats.
    const usual = repeated(play, await playApart(first))
    const steady = firstDifference(usual, other) && repeated(other, await playApart(first, hashSeed))
    const byHashSeed = steady && firstDifference(usual, steady)
    if (steady === null || byHashSeed === null) return { play: repeated(usual, other), byHashSeed: null }
    // All workers have the usual hash seed, so what depends on it can still be compared between peers.
    return { play: usual, byHashSeed, ...(changesTask(usual, steady) && { changesTask: true }) }
  }
  return { play, byHashSeed: null }
}

/** Where a play differs from the run's sample: in one value, or for a guest in one of the sample's sums. */
export type Found = Difference | { readonly sum: keyof Sums }

/**
 * Plays `sample`, and resolves with the first difference that repeats here, with 'same', or with 'unplayable' if the plays have nothing to
 * compare. `onSuspicion` is called if the first play differs. The last play waits for the promise that it returns, so that an environment
 * that reads the clock does not repeat.
 */
export async function checkSample(
  playApart: PlayApart,
  sample: Play & { readonly sums?: Sums | undefined },
  onSuspicion: () => Promise<void>,
): Promise<Found | 'same' | 'unplayable'> {
  const compared = (play: Play): Found | 'same' | 'unplayable' => {
    if (sample.sums === undefined) return firstDifference(sample, play) ?? 'same'
    const sum = differingSum(sample, sample.sums, play)
    return sum === 'same' || sum === 'unplayable' ? sum : { sum }
  }
  if (coverage(sample) === 'none') return 'unplayable'
  let here = await playApart(sample)
  if (coverage(here) === 'none') return 'unplayable'
  if (typeof compared(here) === 'string') return compared(here)
  const later = onSuspicion()
  for (let left = CONFIRMING_PLAYS; left > 0 && typeof compared(here) !== 'string'; left--) {
    if (left === 1) await later
    here = repeated(here, await playApart(sample))
  }
  return compared(here)
}
