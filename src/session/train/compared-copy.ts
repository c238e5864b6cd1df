/**
 * Compares the plays with which Python's `train` checks that a worker's copy of an environment behaves as the user's own does
 * (python/grapevine/_training/check.py).
 */

import { differenceText, firstDifference, type Played, repeated } from '../../envs/rehearsal/sample/compare.ts'
import { warnOfHashSeed } from '../../envs/rehearsal/sample/hash-finding.ts'
import { shortest } from '../../envs/rehearsal/sample/play.ts'
import { rehearsalOf } from '../../platform/node/preflight/stage.ts'
import type { PeerSettings } from '../../settings/settings.ts'

type Warn = (code: string, message: string) => void

/** `own` and `again` are plays of the user's environment, and `copy` is the worker's. */
export interface CopyPlays extends Record<'own' | 'again' | 'copy', Played> {
  readonly name: string
  /** How the copy's play ended early, as a clause without a subject. */
  readonly failure: string | null
}

/**
 * The hash seeds with which a differing copy is played, because the user's process has a random one. A set of two strings keeps its order
 * with all of them once in 256 times.
 */
const HASH_SEEDS = 8

/**
 * Gives a difference to `warn`, which may throw. `say` gets a line if the copy differs only where the user's environment does from itself.
 * `settings` have the rehearsal's findings.
 */
export async function compareCopy(plays: CopyPlays, settings: PeerSettings, warn: Warn, say: (line: string) => void): Promise<void> {
  const newRun = 'newRun' in settings.run ? settings.run.newRun : null
  // The daemon has a finding of its own for an environment that follows the hash seed.
  if (newRun === null || Object(newRun.survey?.sample).byHashSeed) return
  const { own, again, copy, name, failure } = plays
  const found = firstDifference(repeated(own, again), copy)
  // The user's value comes first, because "here" is the user's process.
  const swapped = found && { ...found, actual: shortest(found.expected), expected: shortest(found.actual) }
  const difference = swapped ? differenceText(swapped, own, 'here', 'there') : failure && `only the copy ${failure}`
  if (found === null && firstDifference(own, copy) !== null)
    return say(`The workers' copy of ${name} was not compared with yours: it does not repeat itself with the same seed.`)
  if (!difference) return
  const [module] = settings.modules
  const environment = { id: newRun.environment, options: newRun.environmentOptions, module }
  const how = { depth: 'brief', hasSeveral: true, isCompared: true, hashSeeds: HASH_SEEDS } as const
  const sample = module && (await rehearsalOf(environment, how, say).catch(() => null))?.sample
  if (typeof sample === 'object' && sample.byHashSeed) warnOfHashSeed(name, sample, warn)
  else
    warn(
      'copy_differs',
      `The workers' copy of ${name} differs from yours: with the same seed and actions, ${difference}. Training and evaluate() use the copy. Something that this process changed did not reach the workers, such as a value in an installed package or an attribute that pickling drops. Make that change in a function that creates the environment, and give that: grapevine.train(make_env).`,
    )
}
