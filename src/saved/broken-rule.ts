/** Reads what `accept` means for an evaluation that the user has asked for. */
import { BROKEN_EPISODES, type BrokenRule } from '../learn/evaluate/broken.ts'
import { flag } from '../util/advice.ts'
import { usageError } from '../util/errors.ts'
import { acceptedIn } from '../util/findings/apply.ts'

/** Throws `usage` for a code that no evaluation prints. */
export function brokenRuleOf(accept: unknown): BrokenRule {
  const codes = acceptedIn(accept)
  const other = codes.find((code) => code !== BROKEN_EPISODES)
  if (other !== undefined) throw usageError(`An evaluation has no refusal "${other}"; it takes only ${flag('accept', BROKEN_EPISODES)}.`)
  return codes.length > 0 ? 'earned' : 'fails'
}
