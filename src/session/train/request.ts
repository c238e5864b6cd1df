/**
 * Translates a call of `train` into the flags of `start` or `join`. Each keyword, in snake or camel case, is the name of a flag or a
 * `--set` value, and `steps` is added to the steps that the run in the data folder has already made. These functions are pure; the values
 * are validated later, like those of flags.
 */

import { namedSource } from '../../envs/identity/source.ts'
import { ALGORITHMS, algorithmNamed } from '../../learn/algorithms/registry.ts'
import { hyperparameterMeant } from '../../learn/other-names.ts'
import { CLASSIC_PRESET } from '../../learn/presets.ts'
import { earlyAssignments, OWN_ASSIGNMENTS } from '../../settings/assignments.ts'
import type { Fault } from '../../settings/faults.ts'
import { NEW_RUN_NAMES, SETTING_NAMES } from '../../settings/flags.ts'
import { flagsOf } from '../../settings/given.ts'
import { secondsOf } from '../../settings/horizon.ts'
import { EXTRA_ASSIGNMENTS } from '../../settings/new-run.ts'
import { conversionsOf } from '../../settings/sb3/conversions.ts'
import { timestepsIn } from '../../settings/sb3/entry.ts'
import { conditionsIn, readUntil } from '../../settings/until.ts'
import { asNumber } from '../../settings/values.ts'
import { inTypeScript, keyword, keywordName, NOT_IN_TRAIN, snakeCase } from '../../util/advice.ts'
import { nearest } from '../../util/nearest.ts'
import type { Flags } from '../../util/shell/command.ts'
import type { Manifest } from '../../wire/manifest.ts'
import type { PeerFlags } from '../flags.ts'
import { configFaults, type TrainConfig } from './config.ts'

/** The request, as python/grapevine/_training/train.py and library/train/options.ts write it. */
export interface TrainRequest {
  /** The value of `--env`. `set` has the `--set` values for the environment's options. */
  readonly env: string
  readonly set: readonly string[]
  /** The environment's reward threshold, if loading `env` would not provide it. */
  readonly threshold: number | null
  readonly dataDir: string
  /** The number of further steps for this peer. */
  readonly steps: number | null
  /** The number of further steps for all trusted peers together. */
  readonly totalSteps?: number | null
  /** The number of further minutes. */
  readonly minutes?: number | null
  readonly join: readonly string[] | null
  /** The path of a settings file. */
  readonly config?: string | null
  /** The Gymnasium id from which a wrapped environment was created. */
  readonly registeredId?: string | null
  /** True if the user chose `dataDir`. */
  readonly hasFolder?: boolean
  /** True if no argument of the call ends the run, so that the settings file must give a limit. */
  readonly needsEnd?: boolean
  /** True if the user asked for restarts. An environment that has worked is then waited for, as on the command line. */
  readonly restarts?: boolean
  readonly keep?: 'last' | 'best' | null
  readonly keywords: Readonly<Record<string, unknown>>
}

/** The run that a call continues. */
export interface Continued {
  readonly manifest: Manifest
  /** The flags that give a new run the same settings. */
  readonly runFlags?: Flags
  readonly steps: number
  /** The steps of all trusted peers so far. */
  readonly totalSteps: number
  /** The run's time so far in milliseconds. It is 0 or absent if the run's schedules do not follow the clock. */
  readonly runMs?: number
  /** Whether this call's step or time budget extends the hyperparameter schedules. */
  readonly followsBudget?: boolean
}

/** The parameters of `train` itself, listed so that a misspelt parameter can be recognised. */
export const PARAMETERS = [
  'steps',
  'total_steps',
  'minutes',
  'env_kwargs',
  'eval_env_kwargs',
  'data_dir',
  'callback',
  'config',
  'join',
  'keep',
  'processes',
  'restart_envs',
  'verbose',
]

/** The parameters of `train` that only Python or only TypeScript has, each with the explanation that a user of the other language gets. */
export const ONLY_IN = {
  python: {
    vector: 'a module exports makeVector instead',
    eval_vector: 'a module exports makeVector instead',
  },
  typescript: { signal: 'Python has no AbortSignal; a callback that returns False ends training' },
} as const

/** The flags that are not keywords of `train`. `env` and `data-dir` have their own fields in the request. */
const NO_KEYWORDS = ['env', 'data-dir', ...NOT_IN_TRAIN]

/** Advice for arguments of Stable-Baselines3 and CleanRL that are not hyperparameters. */
function foreignArgumentAdvice(): Readonly<Record<string, string>> {
  return {
    total_timesteps: `write ${keyword('steps')}`,
    timesteps: `write ${keyword('steps')}`,
    algorithm: `write ${keyword('algo')}`,
    tensorboard_log: `${keyword('metrics', 'tensorboard')} writes its files into the data folder`,
    progress_bar: `${keyword('verbose', false)} hides the bar`,
    ...(inTypeScript()
      ? { ...ONLY_IN.python, set: 'give each hyperparameter as an option, and those of the environment in envKwargs' }
      : {}),
  }
}

export interface Call {
  readonly flags: PeerFlags
  /** The keywords that are ignored because the call joins a run, which decides them. */
  readonly ignored: readonly string[]
  /** The flags that have a default of `train`, and not a value from the keywords. */
  readonly implied: readonly string[]
  /** The request's `steps`, or else `n_timesteps` from the settings. */
  readonly steps: number | null
}

export function callOf(request: TrainRequest, continued: Continued | null, config: TrainConfig | null = null): Call {
  const { env, join, totalSteps = null, dataDir, threshold } = request
  const { settings, assigned, faults, ignored } = classifyKeywords(request)
  const goal = settings.until ?? goalOfFile(config?.flags.until, (request.steps ?? totalSteps ?? request.minutes) != null)
  const { goals, minutes } = apartFromMinutes(goal, request.minutes ?? null)
  const set = { ...config?.set, ...earlyAssignments([assigned]) }
  const hasLimit = totalSteps !== null || minutes !== null || /steps=|total=|minutes=/.test(String(settings.until ?? config?.flags.until))
  const steps = request.steps ?? (hasLimit ? null : (timestepsIn(set) ?? null))
  if (config !== null) faults.push(...configFaults(config, request.set, request.hasFolder === true))
  // Report a missing stop condition. Without a settings file, skip this if there are other faults, because a misspelt keyword may have been
  // meant as that condition.
  if (request.needsEnd && !('n_timesteps' in set) && config?.flags.until === undefined && (config !== null || faults.length === 0)) {
    const lack = config === null ? '' : `, and ${config.path} has neither n_timesteps nor until`
    const ends = inTypeScript() ? 'steps: 100_000, minutes, until, a signal, or a callback that returns false' : 'steps=100_000'
    faults.push({ code: 'keyword', message: `train() needs an end${lack}; give ${ends}` })
  }
  const limit = [
    ...(steps === null ? [] : [`steps=${(continued?.steps ?? 0) + steps}`]),
    ...(totalSteps === null ? [] : [`total=${(continued?.totalSteps ?? 0) + totalSteps}`]),
  ]
  const counted = limit.length === 0 ? [] : [`horizonSteps=${steps ?? totalSteps}`, `horizonCounts=${steps === null ? 'total' : 'peer'}`]
  const { deterministic, search, preset } = { ...config?.flags, ...settings }
  const isTimed = minutes !== null && !(deterministic || search || preset === CLASSIC_PRESET || 'n_timesteps' in set)
  const timed = isTimed && !('horizonSeconds' in set) ? [`horizonSeconds=${secondsOf(minutes)}`] : []
  const implied = goals.length === 0 && !('horizonSteps' in set || set.horizonOpen === true) ? [...counted, ...timed] : []
  if (minutes !== null) limit.push(`minutes=${minutesOfRun(minutes, continued)}`)
  const horizon = continued === null ? implied : [`horizonSteps=${continued.manifest.algorithm.horizonSteps}`]
  const defaults = {
    ...(join === null ? { algo: continued?.manifest.algorithm.id } : {}),
    threshold: threshold ?? undefined,
    // Save the replay buffer, so that the next call can continue with it.
    'checkpoint-replay': true,
  }
  const all = {
    ...Object.fromEntries(Object.entries(defaults).filter(([name]) => config?.flags[name] === undefined)),
    ...settings,
    // A peer that joins gets the id of a built-in environment from the run, so only a custom environment is passed on.
    env: join === null || namedSource(env) !== null ? env : undefined,
    until: goals.length + limit.length === 0 ? undefined : [...goals, ...limit].join(','),
    continue: continued === null ? undefined : true,
    'data-dir': dataDir,
    set: [...(join === null ? horizon : []), ...assigned, ...request.set],
  }
  const line = { words: join ?? [], faults, config: config?.path ?? null, quiet: true, verbose: false, json: true, dryRun: false }
  const flags = { ...line, registeredId: request.registeredId, settings: flagsOf(all) }
  return { flags, ignored, implied: Object.keys(defaults).filter((name) => !(name in settings)), steps }
}

/**
 * The part of the settings file's `until` that applies to the call. A goal (`solved`, `success` or `plateau`) applies together with the
 * call's step or time limit. With `plateau`, the call's limit replaces the file's limit.
 */
function goalOfFile(until: unknown, callHasLimit: boolean): unknown {
  if (/solved|success/.test(String(until))) return until
  return /plateau/.test(String(until)) ? (callHasLimit ? 'plateau' : until) : undefined
}

/** Takes `minutes=M` out of `until`, unless the call gives `minutes` itself. An invalid number is left in, for the settings to refuse. */
function apartFromMinutes(until: unknown, given: number | null): { readonly goals: readonly unknown[]; readonly minutes: number | null } {
  if (typeof until !== 'string') return { goals: until === undefined ? [] : [until], minutes: given }
  const parts = conditionsIn(until)
  const timed = given === null ? parts.findLast((part) => /^minutes=/.test(part) && 'value' in readUntil(part)) : undefined
  return { goals: parts.filter((part) => part !== timed), minutes: timed === undefined ? given : asNumber(timed.split('=')[1]) }
}

/**
 * The value of `--until minutes` that trains for `more` minutes. The daemon counts that value from the run's start if it is at least the
 * duration of the run's time-based schedules (`horizonSeconds`), so the time already trained is added. A shorter value counts from now.
 */
function minutesOfRun(more: number, continued: Continued | null): number {
  const inAll = more + Number(((continued?.runMs ?? 0) / 60_000).toFixed(3))
  return secondsOf(inAll) >= (continued?.manifest.algorithm.horizonSeconds ?? 0) ? inAll : more
}

/**
 * The keywords that `train` takes in addition to PARAMETERS and EXTRA_ASSIGNMENTS: flags by their names, and hyperparameters in snake case.
 */
export function keywordsOfTrain(): { readonly flags: readonly string[]; readonly hyperparameters: readonly string[] } {
  return {
    flags: SETTING_NAMES.filter((name) => !NO_KEYWORDS.includes(name)),
    hyperparameters: [...ALGORITHMS.flatMap(namesOf), 'policy_kwargs'],
  }
}

/** Sorts the keywords into flags (`settings`) and `--set` values (`assigned`). Unknown keywords are `faults`. */
export function classifyKeywords({ keywords, join }: Pick<TrainRequest, 'keywords' | 'join'>) {
  const settings: Record<string, unknown> = {}
  const assigned: string[] = []
  const faults: Fault[] = []
  const ignored: string[] = []
  const { flags, hyperparameters } = keywordsOfTrain()
  for (const [typed, value] of Object.entries(keywords)) {
    // Drop a trailing underscore, as in `lambda_`.
    const plain = snakeCase(typed).replace(/_$/, '')
    const flag = flags.find((name) => name === plain.replaceAll('_', '-'))
    const name = hyperparameters.includes(plain) ? plain : EXTRA_ASSIGNMENTS.find((extra) => snakeCase(extra) === plain)
    const isOfRun = flag === undefined ? !OWN_ASSIGNMENTS.includes(name ?? '') : NEW_RUN_NAMES.includes(flag)
    if (flag === undefined && name === undefined) faults.push(unknown(typed, [...hyperparameters, ...EXTRA_ASSIGNMENTS, ...flags]))
    else if (join !== null && isOfRun) ignored.push(typed)
    else if (flag === undefined) assigned.push(`${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    else if (value !== null) settings[flag] = value
  }
  return { settings, assigned, faults, ignored }
}

/**
 * All names of an algorithm's hyperparameters, in Grapevine and in other libraries, including names that are refused with an explanation.
 */
function namesOf(algorithm: string): string[] {
  const { hyperparameters } = algorithmNamed(algorithm)
  const known = Object.entries(hyperparameters).flatMap(([name, { sb3, cleanRl }]) => [sb3 ?? [], cleanRl ?? [], snakeCase(name)].flat())
  return [...known, ...conversionsOf(algorithm).flatMap(({ names }) => names)]
}

function unknown(typed: string, known: readonly string[]): Fault {
  const names = [...PARAMETERS, ...Object.keys(ONLY_IN[inTypeScript() ? 'typescript' : 'python']), ...known.map(snakeCase)]
  const plain = snakeCase(typed)
  const [close] = nearest(snakeCase(hyperparameterMeant(typed) ?? typed), [...new Set(names)], 1)
  const listing = inTypeScript() ? 'the type TrainOptions' : 'help(grapevine.train)'
  const nearby = close === undefined ? `${listing} lists what it takes` : `did you mean ${keywordName(close)}?`
  const advice = Object.hasOwn(foreignArgumentAdvice(), plain) ? foreignArgumentAdvice()[plain] : nearby
  return { code: 'keyword', message: `train() has no ${inTypeScript() ? 'option' : 'keyword'} "${typed}"; ${advice}` }
}
