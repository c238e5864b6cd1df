/**
 * A rule is the user's own controller, such as a PID, against which policies are judged. It plays beside an instance, in that instance's
 * language, and so sees the environment's own observations. An instance with the option RULE ignores the actions that it is given.
 */
import { GrapevineError } from '../../util/errors.ts'
import { lentName } from './source.ts'

/** The option's value is the rule as the user names it: `FILE` or `FILE:NAME`. The space keeps it apart from an environment's arguments. */
export const RULE = 'acting rule'

const NAMED = /^(.+\.(?:py|m?[jt]s))(?::([\p{L}\p{M}\p{N}_$]+))?$/u

export function isRule(given: string): boolean {
  return NAMED.test(given) || lentName(given) !== null
}

export function ruleParts(rule: string): { readonly file: string; readonly name: string | undefined; readonly inPython: boolean } {
  const [, file = rule, name] = NAMED.exec(rule) ?? []
  return { file, name, inPython: file.endsWith('.py') }
}

/** What messages and tables call the rule: its name, or that of its file. */
export function ruleName(rule: string): string {
  const { file, name } = ruleParts(rule)
  return name ?? lentName(file) ?? file.replace(/^.*[\\/]|\.\w+$/g, '')
}

/** `what` follows the rule's name. */
export function ruleError(rule: string, what: string): GrapevineError {
  return new GrapevineError('rule', 'local', `The rule ${ruleName(rule)} ${what}.`, { isFinal: true })
}
