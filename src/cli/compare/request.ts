/**
 * Implements `compare --attached`, the process for one call of `compare` in Python (python/grapevine/_training/compare.py) or TypeScript
 * (library/compare.ts). It translates the call into the flags of the command. The keywords are those of `train`, and values are validated
 * later, like those of flags.
 */
import type { Context } from '../../session/io.ts'
import { classifyKeywords } from '../../session/train/request.ts'
import type { Choice, Given } from '../../sim/compare/grid.ts'
import { inTypeScript, keyword, keywordName, snakeCase } from '../../util/advice.ts'
import { GrapevineError, usageError } from '../../util/errors.ts'
import { withRequest } from '../attached.ts'
import { compare } from './run.ts'

export interface CompareRequest {
  /** The value of `--env`. `set` has the `--set` values for the environment's options. */
  readonly env: string
  readonly set: readonly string[]
  /** The environment's reward threshold, if loading `env` would not provide it. */
  readonly threshold: number | null
  /** The values to try, by keyword or `env.OPTION`. Those of an option are written as `--set` takes them. */
  readonly vary: Readonly<Record<string, readonly unknown[]>>
  readonly keywords: Readonly<Record<string, unknown>>
}

/** The keywords that only `compare` has, and those that it turns into `--until`. */
const OWN = ['seeds', 'jobs', 'episodes', 'results', 'csv', 'svg']
const LIMITS = ['steps', 'minutes']

/** The flags of `start` that `compare` takes, and those of them that may have a list of values to compare. */
const COMPARED = ['algo', 'preset']
const SHARED = ['seed', 'search', 'until', 'threshold', 'eval-every', 'deterministic', 'cores', 'accept', 'include', 'exclude']
const OF_HOSTS = ['hosts', 'requirements', 'env-vars']

export function compareAttached({ io }: Context): Promise<number> {
  return withRequest<CompareRequest>(io, (request, leaving) => compare(givenOf(request), leaving, 'library'))
}

/** Throws `keyword` for a keyword that `compare` does not have, and `usage` for other mistakes. */
function givenOf({ env, set, threshold, vary, keywords }: CompareRequest): Given {
  const entries = Object.entries(keywords)
  const among = (names: readonly string[]) => entries.filter(([name, value]) => names.includes(name) && value !== null)
  const { settings, assigned } = classified(Object.fromEntries(entries.filter(([name]) => ![...OWN, ...LIMITS].includes(name))))
  const ends = [...[settings.until ?? []].flat(), ...among(LIMITS).map(([name, value]) => `${name}=${value}`)]
  if (ends.length === 0)
    throw new GrapevineError('keyword', 'local', `compare() needs an end for its runs; give ${keyword('steps', 100_000)}.`)
  const until = ends.join(',')
  const flags = { ...(/solved/.test(until) && threshold !== null && { threshold }), ...settings, ...Object.fromEntries(among(OWN)), until }
  const typed = Object.entries(flags).map(([name, value]) => [
    name,
    typeof value === 'number' || COMPARED.includes(name) ? String(value) : value,
  ])
  return { env, peers: '1', ...Object.fromEntries(typed), set: [...assigned, ...set], vary: Object.entries(vary).map(choiceOf) }
}

function classified(keywords: CompareRequest['keywords']): Pick<ReturnType<typeof classifyKeywords>, 'settings' | 'assigned'> {
  const { settings, assigned, faults } = classifyKeywords({ keywords, join: null })
  const refused = Object.keys(settings).filter((name) => ![...COMPARED, ...SHARED, ...OF_HOSTS].includes(name))
  const messages = [
    ...faults.map(({ message }) => message.replace('train()', 'compare()')),
    ...refused.map((name) => `compare() has no ${inTypeScript() ? 'option' : 'keyword'} "${keywordName(name)}", which only train() takes`),
  ]
  if (messages.length > 0) throw new GrapevineError('keyword', 'local', messages.join('\n'))
  return { settings, assigned }
}

function assignedBy(name: string, value: unknown): string[] {
  try {
    return classified({ [name]: value }).assigned
  } catch (error) {
    if (!(error instanceof GrapevineError && error.code === 'keyword')) throw error
    throw new GrapevineError('keyword', 'local', `${error.message}\nIf ${name} is the environment's argument, vary "env.${name}".`)
  }
}

function choiceOf([name, values]: readonly [string, readonly unknown[]]): Choice {
  if (name.startsWith('env.')) return [name, values.map(String)]
  if (COMPARED.includes(snakeCase(name))) throw usageError(`${name} takes a list itself; write ${keyword(name, values)}.`)
  const assignments = values.flatMap((value) => assignedBy(name, value))
  if (assignments.length === 0) throw usageError(`${name} cannot be varied; vary takes hyperparameters, and the environment's as env.NAME.`)
  return [assignments[0]!.split('=')[0]!, assignments.map((text) => text.slice(text.indexOf('=') + 1))]
}
