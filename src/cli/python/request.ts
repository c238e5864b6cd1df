/**
 * A call of `grapevine.train` in Python as the flags of `start` or `join`. A keyword is a flag or what `--set` takes, in snake_case, and `steps`
 * counts from the run that the data folder holds. Pure; values are judged by the settings, like those of flags.
 */

import { namedSource } from '../../envs/source.ts'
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
import { asNumber } from '../../settings/values.ts'
import { NOT_IN_TRAIN, snakeCase } from '../../util/advice.ts'
import { nearest } from '../../util/nearest.ts'
import type { Manifest } from '../../wire/manifest.ts'
import type { PeerFlags } from '../peer-options.ts'
import { configFaults, type TrainConfig } from './config.ts'

/** As python/grapevine/_training/train.py writes it. */
export interface TrainRequest {
  /** The values of `--env`, and of `--set` for its options. */
  readonly env: string
  readonly set: readonly string[]
  /** The environment's own, where `env` does not bring it. */
  readonly threshold: number | null
  readonly dataDir: string
  /** More steps of this peer. */
  readonly steps: number | null
  /** More steps of all trusted peers together. */
  readonly totalSteps?: number | null
  /** More minutes. */
  readonly minutes?: number | null
  readonly join: readonly string[] | null
  /** The path of a settings file. */
  readonly config?: string | null
  /** The id from which a wrapped environment was made. */
  readonly registeredId?: string | null
  /** The user chose `dataDir`. */
  readonly hasFolder?: boolean
  /** No argument ends the run, so its settings must. */
  readonly needsEnd?: boolean
  readonly keywords: Readonly<Record<string, unknown>>
}

/** The run that a call continues. */
export interface Continued {
  readonly manifest: Manifest
  readonly steps: number
  /** Of all trusted peers. */
  readonly totalSteps: number
  /** The run's time; 0 or absent where its schedules do not follow the clock. */
  readonly runMs?: number
}

/** Of `train` itself, so that a misspelt one is recognised. */
const PARAMETERS = [
  'steps',
  'total_steps',
  'minutes',
  'env_kwargs',
  'data_dir',
  'callback',
  'config',
  'join',
  'processes',
  'restart_envs',
  'verbose',
]

/** The first two have fields of their own in a request. */
const NO_KEYWORDS = ['env', 'data-dir', ...NOT_IN_TRAIN]

/** What Stable-Baselines3 and CleanRL take beside hyperparameters. */
const INSTEAD: Readonly<Record<string, string>> = {
  total_timesteps: 'write steps=',
  timesteps: 'write steps=',
  algorithm: 'write algo=',
  tensorboard_log: 'metrics="tensorboard" writes its files into the data folder',
  progress_bar: 'verbose=False hides the bar',
  device: 'the built-in learners run on the CPU',
}

export interface Call {
  readonly flags: PeerFlags
  /** Keywords that the run decides, since it is joined. */
  readonly ignored: readonly string[]
  /** The request's, or else `n_timesteps`. */
  readonly steps: number | null
}

export function callOf(request: TrainRequest, continued: Continued | null, config: TrainConfig | null = null): Call {
  const { env, join, totalSteps = null, dataDir, threshold } = request
  const { settings, assigned, faults, ignored } = sorted(request)
  // The file's goal stays beside the call's steps.
  const goal = settings.until ?? (/solved|success/.test(String(config?.flags.until)) ? config?.flags.until : undefined)
  const { goals, minutes } = apartFromMinutes(goal, request.minutes ?? null)
  const set = { ...config?.set, ...earlyAssignments([assigned]) }
  const hasLimit = totalSteps !== null || minutes !== null || /steps=|total=|minutes=/.test(String(settings.until ?? config?.flags.until))
  const steps = request.steps ?? (hasLimit ? null : (timestepsIn(set) ?? null))
  if (config !== null) faults.push(...configFaults(config, request.set, request.hasFolder === true))
  if (request.needsEnd && !('n_timesteps' in set) && config?.flags.until === undefined)
    faults.push({
      code: 'keyword',
      message: `train() needs an end, and ${config?.path} has neither n_timesteps nor until; give steps=100_000`,
    })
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
    // The next call learns on from this one's replay buffer.
    'checkpoint-replay': true,
  }
  const all = {
    ...Object.fromEntries(Object.entries(defaults).filter(([name]) => config?.flags[name] === undefined)),
    ...settings,
    // A joiner learns from the run which built-in environment it is.
    env: join === null || namedSource(env) !== null ? env : undefined,
    until: goals.length + limit.length === 0 ? undefined : [...goals, ...limit].join(','),
    continue: continued === null ? undefined : true,
    'data-dir': dataDir,
    set: [...(join === null ? horizon : []), ...assigned, ...request.set],
  }
  const line = { words: join ?? [], faults, config: config?.path ?? null, quiet: true, verbose: false, json: true, dryRun: false }
  return { flags: { ...line, registeredId: request.registeredId, settings: flagsOf(all) }, ignored, steps }
}

/** Takes `minutes=M` out of `until`, unless the call has its own. What is no valid number stays, and the settings refuse it. */
function apartFromMinutes(until: unknown, given: number | null): { readonly goals: readonly unknown[]; readonly minutes: number | null } {
  if (typeof until !== 'string') return { goals: until === undefined ? [] : [until], minutes: given }
  const parts = until.split(',').map((part) => part.trim())
  const timed = given === null ? parts.findLast((part) => /^minutes=/.test(part) && asNumber(part.split('=')[1]) > 0) : undefined
  return { goals: parts.filter((part) => part !== timed), minutes: timed === undefined ? given : asNumber(timed.split('=')[1]) }
}

/** `--until` counts from the run's start if it lasts at least as long as the schedules, and from now otherwise. */
function minutesOfRun(more: number, continued: Continued | null): number {
  const inAll = more + Number(((continued?.runMs ?? 0) / 60_000).toFixed(3))
  return secondsOf(inAll) >= (continued?.manifest.algorithm.horizonSeconds ?? 0) ? inAll : more
}

function sorted({ keywords, join }: TrainRequest) {
  const settings: Record<string, unknown> = {}
  const assigned: string[] = []
  const faults: Fault[] = []
  const ignored: string[] = []
  const flags = SETTING_NAMES.filter((name) => !NO_KEYWORDS.includes(name))
  const hyperparameters = [...ALGORITHMS.flatMap(namesOf), 'policy_kwargs']
  for (const [typed, value] of Object.entries(keywords)) {
    // As in `lambda_`.
    const keyword = snakeCase(typed).replace(/_$/, '')
    const flag = flags.find((name) => name === keyword.replaceAll('_', '-'))
    const name = hyperparameters.includes(keyword) ? keyword : EXTRA_ASSIGNMENTS.find((extra) => snakeCase(extra) === keyword)
    const isOfRun = flag === undefined ? !OWN_ASSIGNMENTS.includes(name ?? '') : NEW_RUN_NAMES.includes(flag)
    if (flag === undefined && name === undefined) faults.push(unknown(typed, [...hyperparameters, ...EXTRA_ASSIGNMENTS, ...flags]))
    else if (join !== null && isOfRun) ignored.push(typed)
    else if (flag === undefined) assigned.push(`${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    else if (value !== null) settings[flag] = value
  }
  return { settings, assigned, faults, ignored }
}

/** Of an algorithm's hyperparameters, in every library, with those that are refused with a reason. */
function namesOf(algorithm: string): string[] {
  const { hyperparameters } = algorithmNamed(algorithm)
  const known = Object.entries(hyperparameters).flatMap(([name, { sb3, cleanRl }]) => [sb3 ?? [], cleanRl ?? [], snakeCase(name)].flat())
  return [...known, ...conversionsOf(algorithm).flatMap(({ names }) => names)]
}

function unknown(keyword: string, known: readonly string[]): Fault {
  const names = [...PARAMETERS, ...known.map(snakeCase)]
  const [close] = nearest(snakeCase(hyperparameterMeant(keyword) ?? keyword), [...new Set(names)], 1)
  const nearby = close === undefined ? 'help(grapevine.train) lists what it takes' : `did you mean ${close}?`
  return { code: 'keyword', message: `train() has no keyword "${keyword}"; ${Object.hasOwn(INSTEAD, keyword) ? INSTEAD[keyword] : nearby}` }
}
