/**
 * Compares the plays with which Python's `train` checks that a worker's copy of an environment behaves as the user's own does
 * (python/grapevine/_training/check.py).
 */
import { differenceText, firstDifference, type Played, repeated } from '../../envs/sample/compare.ts'
import { shortest } from '../../envs/sample/play.ts'

/** `own` and `again` are plays of the user's environment, and `copy` is the worker's. */
export interface CopyPlays extends Record<'own' | 'again' | 'copy', Played> {
  readonly name: string
  /** How the copy's play ended early, as a clause without a subject. */
  readonly failure: string | null
}

/** Gives a difference to `warn`, which may throw. `say` gets a line if the copy differs only where the user's environment does from itself. */
export function compareCopy(plays: CopyPlays, warn: (code: string, message: string) => void, say: (line: string) => void): void {
  const { own, again, copy, name, failure } = plays
  const found = firstDifference(repeated(own, again), copy)
  // The user's value comes first, because "here" is the user's process.
  const swapped = found && { ...found, actual: shortest(found.expected), expected: shortest(found.actual) }
  const difference = swapped ? differenceText(swapped, own, 'here', 'there') : failure && `only the copy ${failure}`
  if (found === null && firstDifference(own, copy) !== null)
    say(`The workers' copy of ${name} was not compared with yours: it does not repeat itself with the same seed.`)
  else if (difference)
    warn(
      'copy_differs',
      `The workers' copy of ${name} differs from yours: with the same seed and actions, ${difference}. Training and evaluate() use the copy. Something that this process changed did not reach the workers, such as a value in an installed package or an attribute that pickling drops. Make that change in a function that creates the environment, and give that: grapevine.train(make_env).`,
    )
}
