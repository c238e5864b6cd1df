/** `evaluate`: several policies and rules on the same episodes. */

import { fileURLToPath } from 'node:url'
import { isRule, ruleName } from '../envs/identity/rule.ts'
import { fileOfPolicy } from '../policies/forms/own-policy.ts'
import type { EvaluationTable } from '../ports/evaluation-table.ts'
import { brokenRuleOf } from '../saved/broken-rule.ts'
import { wholeNumber } from '../settings/values.ts'
import { usageError } from '../util/errors.ts'
import { type Kwargs, named, travels, unreadKwargs } from './environments.ts'
import type { PlayersJob } from './players.ts'
import { namedRule, type Rule } from './rules.ts'
import { warnOfChoice } from './saved.ts'
import { LibraryThread, withNames } from './thread/thread.ts'
import { type EvaluateOptions, originOfPolicy, requireOptions, type UsablePolicy } from './train/policy.ts'

/** A policy that `train`, `simulate` or `loadPolicy` returned, the path of a policy or a data folder, or a rule. */
export type Player = Pick<UsablePolicy, 'evaluate' | 'save'> | Rule

export interface TableOptions extends Omit<EvaluateOptions, 'opponent'> {
  /** The player against which the others are measured. The default is the first one. */
  readonly baseline?: Player
  /** Options of the environment, each with several values. Every combination is a situation in which all players are evaluated. */
  readonly vary?: Readonly<Record<string, readonly unknown[]>>
}

const OPTIONS: readonly (keyof TableOptions)[] = [
  'baseline',
  'vary',
  'episodes',
  'deterministic',
  'seed',
  'env',
  'envKwargs',
  'nEnvs',
  'accept',
]

/**
 * Plays several policies and rules on the same episodes, and compares each with a baseline.
 *
 *     const table = await evaluate({ ppo, sac }, { baseline: pid, vary: { weather: ['mild', 'cold'] } })
 *     console.log(table.text)
 *
 * The environment is by default that of the first policy's training. Policies act greedily unless they need sampling.
 */
export async function evaluate(players: Readonly<Record<string, Player>>, options: TableOptions = {}): Promise<EvaluationTable> {
  if (typeof players !== 'object' || players === null || Array.isArray(players) || originOfPolicy(players) !== undefined)
    throw usageError('evaluate() takes its players by name, such as { ppo: policy, pid }.')
  requireOptions(options, OPTIONS)
  const { baseline, episodes = 100, seed = 1, nEnvs, deterministic, envKwargs } = options
  const broken = brokenRuleOf(options.accept)
  // `compare` needs the prefix, so it is taken here too.
  const vary = Object.fromEntries(Object.entries(options.vary ?? {}).map(([name, values]) => [name.replace(/^env\./, ''), values]))
  for (const [name, value] of Object.entries({ episodes, nEnvs: nEnvs ?? 1, seed })) {
    const count = wholeNumber(value, name === 'seed' ? 0 : 1, Number.MAX_SAFE_INTEGER)
    if ('fault' in count) throw usageError(`${name} ${count.fault}.`)
  }
  const listed = Object.entries(players)
  const first = baseline === undefined ? [] : [listed.find(([, player]) => player === baseline) ?? (['', baseline] as const)]
  const all = [...new Set([...first, ...listed])]
  const training = all.map(([, player]) => originOfPolicy(player)?.training).find((found) => found !== undefined)
  const env = options.env ?? training?.env
  const kwargs = { ...(options.env === undefined && training?.envKwargs), ...envKwargs }
  for (const message of env === undefined ? [] : unreadKwargs(env, { ...envKwargs, ...vary })) throw usageError(message)
  const situations = situationsOf(vary).map((shown) => ({
    shown,
    set: named(env ?? 'CartPole-v1', { ...kwargs, ...shown }).options.map((one) => `env.${one}`),
  }))
  const thread = new LibraryThread('policy.ts', (notice) => 'remark' in notice && warnOfChoice(withNames(notice.remark)))
  try {
    const flag = env === undefined ? undefined : thread.flagOf(named(env, { ...kwargs, ...situations[0]!.shown }))
    const sent = all.map(([name, player]) => sendable(name, player, thread))
    return await thread.call('players', { players: sent, env: flag, situations, episodes, seed, nEnvs, deterministic, broken })
  } finally {
    await thread.end()
  }
}

function situationsOf(vary: NonNullable<TableOptions['vary']>): Kwargs[] {
  let situations: Kwargs[] = [{}]
  for (const [name, values] of Object.entries(vary)) {
    if (!Array.isArray(values) || values.length === 0 || !values.every((value) => travels([name, value])))
      throw usageError(`vary.${name} must be a list of numbers, texts or booleans, such as ['mild', 'cold'].`)
    situations = situations.flatMap((situation) => values.map((value) => ({ ...situation, [name]: value })))
  }
  return situations
}

/** An empty `name` is taken from the player. */
function sendable(name: string, player: Player, thread: LibraryThread): PlayersJob['players'][number] {
  const policy = originOfPolicy(player)?.file ?? fileOfPolicy(player)
  if (policy !== undefined) return { name: name || 'baseline', policy }
  const path = player instanceof URL ? fileURLToPath(player) : player
  if (typeof path === 'string' && !isRule(path)) return { name: name || path, policy: path }
  const rule = thread.flagOf(namedRule(path as Rule, name || undefined))
  return { name: name || ruleName(rule), rule }
}
