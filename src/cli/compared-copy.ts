/**
 * The comparison behind the hidden `envs --compare FILE`, with which Python's `train` asks whether a worker's copy of an environment plays
 * as the user's own does (python/grapevine/_training/check.py).
 */

import { readFileSync } from 'node:fs'
import { differenceText, firstDifference, type Played, repeated } from '../envs/sample/compare.ts'
import { shortest } from '../envs/sample/play.ts'
import { acceptedIn, applyFinding } from '../util/findings/apply.ts'

export interface ComparedCopy {
  /** The finding about a difference that the user has accepted, or null if there is none in what repeats. */
  readonly warning: string | null
  /** False if the copy differs only where the user's environment also differs from itself. */
  readonly repeats: boolean
}

/** `own` and `again` are plays of the user's environment, and `copy` is the worker's. */
interface Plays extends Record<'own' | 'again' | 'copy', Played> {
  readonly name: string
  /** How the copy's play ended early, as a clause without a subject. */
  readonly failure: string | null
  /** The call's keyword `accept`. */
  readonly accept: unknown
}

/** `file` has `Plays` as JSON. Throws `copy_differs`. */
export function comparedCopy(file: string): ComparedCopy {
  const { own, again, copy, name, failure, accept }: Plays = JSON.parse(readFileSync(file, 'utf8'))
  const found = firstDifference(repeated(own, again), copy)
  if (found === null && firstDifference(own, copy) !== null) return { warning: null, repeats: false }
  // The user's value comes first, because "here" is the user's process.
  const swapped = found && { ...found, actual: shortest(found.expected), expected: shortest(found.actual) }
  const difference = swapped ? differenceText(swapped, own, 'here', 'there') : failure && `only the copy ${failure}`
  if (!difference) return { warning: null, repeats: true }
  const warning = `The workers' copy of ${name} differs from yours: with the same seed and actions, ${difference}. Training and evaluate() use the copy. Something that this process changed did not reach the workers, such as a value in an installed package or an attribute that pickling drops. Make that change in a function that creates the environment, and give that: grapevine.train(make_env).`
  applyFinding('copy_differs', warning, { accepted: acceptedIn(accept) }, () => undefined)
  return { warning, repeats: true }
}
