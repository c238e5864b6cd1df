/** The sentences about a run's sample, for the start of a run and for `envs --check`. */

import { flag } from '../../../util/advice.ts'
import { messageOf } from '../../../util/errors.ts'
import { listed } from '../../../util/listed.ts'
import { SHOWN_NAMES_MAX } from '../../identity/files/limits.ts'
import { coverage, type Difference, differenceText, type Played } from './compare.ts'
import type { Found } from './trials.ts'

export function hashOrderText(id: string, difference: Difference, play: Played): string {
  const clause = differenceText(difference, play, 'in one process', 'in another')
  return `${id} depends on Python's hash seed, as through the order of a set of strings: with the same seed and actions, ${clause}. Training fixes PYTHONHASHSEED at 0 and your own programs do not, so the policy may fail in them. Use sorted() on the set, and avoid hash() of a string.`
}

/** The clause that says what was `found`. `actualPlace` and `expectedPlace` name the two sides, as for `differenceText`. */
export function foundText(found: Found, play: Played, actualPlace: string, expectedPlace: string): string {
  const clause =
    'sum' in found
      ? `the ${found.sum} are not the same ${actualPlace} as ${expectedPlace}`
      : differenceText(found, play, actualPlace, expectedPlace)
  return `with the same seed and actions, ${clause}`
}

/** What could explain a difference. `variables` are those that the environment's source seems to read. */
export function causesText(variables: readonly string[]): string {
  const named = variables.length === 0 ? '' : ` (its source names ${listed(variables.slice(0, SHOWN_NAMES_MAX))})`
  return `The cause may be a variable${named}, a file that is not among the environment's files, a package's version, or a setting such as the locale or the time zone.`
}

/** The evidence. `peer` is such as "this peer", and each of the `clauses` is one difference. */
export function differsText(id: string, peer: string, clauses: readonly string[]): string {
  return `${id} differs on ${peer} from the run's environment: ${clauses.join('; ')}.`
}

/** The warning for a difference that the date may explain, after its `evidence`. */
export function datedText(evidence: string): string {
  return `${evidence} Its source reads the date, which may explain that, so training continues.`
}

interface Differing {
  /** Whether the files of a listed folder differ. */
  readonly hasFiles: boolean
  readonly variables: readonly string[]
  /** The names of `--env-vars` if the peer was launched on a host, and otherwise undefined. */
  readonly forwarded: readonly string[] | undefined
  /** False if the peer created the run, and now resumes it. */
  readonly joined: boolean
  /** For the creator: the other ways out, as a text that begins with a comma and lacks its last full stop. */
  readonly otherwise?: string | undefined
}

/** The smallest change that may remove a difference. */
export function remedyText({ hasFiles, variables, forwarded, joined, otherwise = '' }: Differing): string {
  if (!joined) {
    const what = hasFiles ? 'Put the earlier files back' : variables.length > 0 ? 'Set the variables as they were then' : 'Undo that change'
    return `${what}${otherwise}.`
  }
  if (hasFiles) return "Get the folder's files from the run's creator, and join again."
  if (forwarded === undefined || variables.length === 0) return 'Remove the cause, and start that peer again.'
  return `To give hosts the launcher's variables, add ${flag('env-vars', [...forwarded, ...variables].join(','))}.`
}

/** Makes a sentence of a clause. A first word that is not a plain word, such as a file's name, keeps its case. */
export function sentence(clause: string): string {
  return `${clause.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase())}.`
}

/** The warning for an edit that the user has just accepted, after its `evidence`. */
export function acceptedText(evidence: string): string {
  return `${evidence} As was accepted, the run continues in this environment. Earlier returns no longer count, and its baselines and best policy are evaluated again.`
}

/** The line for an environment that peers cannot compare. `why` is a clause. */
export function uncomparedText(id: string, why: string): string {
  return `Peers cannot compare how ${id} behaves on their machines: ${why}.`
}

/** The line for a sample that has lost values because they did not repeat, or null if it has lost none. */
export function coverageText(id: string, play: Played): string | null {
  const covered = coverage(play)
  if (covered === 'all') return null
  return covered === 'none'
    ? uncomparedText(id, 'it does not repeat itself with the same seed and actions')
    : `Peers compare only a part of how ${id} behaves, because some of its values do not repeat with the same seed and actions.`
}

/** Why there is no sample, if recording it ended in `error`. */
export function unplayedText(error: unknown): string {
  return `a further instance could not be played (${messageOf(error).replace(/\.$/, '')})`
}

/** Why there is no sample, if envs/host/grants.ts has refused one for the reason `why`. */
export function ungrantedText(why: string): string {
  return `${why}, so it gets no actions for a comparison`
}
