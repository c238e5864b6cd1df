/**
 * The comparison behind the hidden `envs --compare FILE`, with which Python's `train` asks whether a worker's copy of an environment plays
 * as the user's own does (python/grapevine/_training/check.py).
 */
import { readFileSync } from 'node:fs'
import { differenceText, firstDifference, type Played, repeated } from '../envs/sample/compare.ts'
import { shortest } from '../envs/sample/play.ts'

export interface ComparedCopy {
  /** The first difference in words, or null if there is none in what repeats. */
  readonly difference: string | null
  /** False if the copy differs only where the user's environment also differs from itself. */
  readonly repeats: boolean
}

/** `file` has three plays as JSON: `own` and `again` of the user's environment, and `copy` of the worker's. */
export function comparedCopy(file: string): ComparedCopy {
  const { own, again, copy }: Record<'own' | 'again' | 'copy', Played> = JSON.parse(readFileSync(file, 'utf8'))
  const found = firstDifference(repeated(own, again), copy)
  if (found === null) return { difference: null, repeats: firstDifference(own, copy) === null }
  // The user's value comes first, because "here" is the user's process.
  const swapped = { ...found, actual: shortest(found.expected), expected: shortest(found.actual) }
  return { difference: differenceText(swapped, own, 'here', 'there'), repeats: true }
}
