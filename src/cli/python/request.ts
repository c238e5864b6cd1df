/**
 * A call of `grapevine.train` in Python as the flags of `start` or `join`. A keyword is a flag or what `--set` takes, in snake_case, and `steps`
 * counts from the run that the data folder holds. Pure; values are judged by the settings, like those of flags.
 */

import { namedSource } from '../../envs/source.ts'
import { ALGORITHMS, algorithmNamed } from '../../learn/algorithms/registry.ts'
import { hyperparameterMeant } from '../../learn/other-names.ts'
import { earlyAssignments, OWN_ASSIGNMENTS } from '../../settings/assignments.ts'
import type { Fault } from '../../settings/faults.ts'
import { NEW_RUN_NAMES, SETTING_NAMES } from '../../settings/flags.ts'
import { flagsOf } from '../../settings/given.ts'
import { POLICY_KWARGS } from '../../settings/hyperparameters.ts'
import { EXTRA_ASSIGNMENTS } from '../../settings/new-run.ts'
import { NOT_IN_TRAIN, snakeCase } from '../../util/advice.ts'
import { nearest } from '../../util/nearest.ts'
import type { Manifest } from '../../wire/manifest.ts'
import type { PeerFlags } from '../peer-options.ts'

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
  readonly join: readonly string[] | null
  readonly keywords: Readonly<Record<string, unknown>>
}

/** The run that a call continues. */
export interface Continued {
  readonly manifest: Manifest
  readonly steps: number
  /** Of all trusted peers. */
  readonly totalSteps: number
}

/** Of `train` itself, so that a misspelt one is recognised. */
const PARAMETERS = ['steps', 'total_steps', 'env_kwargs', 'data_dir', 'callback', 'join', 'processes', 'restart_envs', 'verbose']

/** The first two have fields of their own in a request. */
const NO_KEYWORDS = ['env', 'data-dir', ...NOT_IN_TRAIN]

/** What Stable-Baselines3 and CleanRL take beside hyperparameters. */
const INSTEAD: Readonly<Record<string, string>> = {
  total_timesteps: 'write steps=',
  timesteps: 'write steps=',
  algorithm: 'write algo=',
  policy: 'the network follows from the observation space',
  policy_kwargs: 'for its net_arch write layers=[64, 64]; activation_fn= and log_std_init= are keywords of train() itself',
  net_arch: 'write layers=[64, 64]',
  tensorboard_log: 'metrics="tensorboard" writes its files into the data folder',
  progress_bar: 'verbose=False hides the bar',
  device: 'the built-in learners run on the CPU',
}

export interface Call {
  readonly flags: PeerFlags
  /** Keywords that the run decides, since it is joined. */
  readonly ignored: readonly string[]
}

export function callOf(request: TrainRequest, continued: Continued | null): Call {
  const { env, join, steps, totalSteps = null, dataDir, threshold } = request
  const { settings, assigned, faults, ignored } = sorted(request)
  const goals = settings.until === undefined ? [] : [settings.until]
  const limit = [
    ...(steps === null ? [] : [`steps=${(continued?.steps ?? 0) + steps}`]),
    ...(totalSteps === null ? [] : [`total=${(continued?.totalSteps ?? 0) + totalSteps}`]),
  ]
  const endsSchedules = goals.length === 0 && limit.length > 0 && !('horizonSteps' in earlyAssignments([assigned]))
  const implied = endsSchedules ? [`horizonSteps=${steps ?? totalSteps}`, `horizonCounts=${steps === null ? 'total' : 'peer'}`] : []
  const horizon = continued === null ? implied : [`horizonSteps=${continued.manifest.algorithm.horizonSteps}`]
  const set = [...(join === null ? horizon : []), ...assigned, ...request.set]
  const all = {
    ...(join === null ? { algo: continued?.manifest.algorithm.id } : {}),
    threshold: threshold ?? undefined,
    // The next call learns on from this one's replay buffer.
    'checkpoint-replay': true,
    ...settings,
    // A joiner learns from the run which built-in environment it is.
    env: join === null || namedSource(env) !== null ? env : undefined,
    until: goals.length + limit.length === 0 ? undefined : [...goals, ...limit].join(','),
    continue: continued === null ? undefined : true,
    'data-dir': dataDir,
    set,
  }
  const line = { words: join ?? [], faults, config: null, quiet: true, verbose: false, json: true, dryRun: false }
  return { flags: { ...line, settings: flagsOf(all) }, ignored }
}

function sorted({ keywords, join }: TrainRequest) {
  const settings: Record<string, unknown> = {}
  const assigned: string[] = []
  const faults: Fault[] = []
  const ignored: string[] = []
  const flags = SETTING_NAMES.filter((name) => !NO_KEYWORDS.includes(name))
  const hyperparameters = [...ALGORITHMS.flatMap(namesOf), ...POLICY_KWARGS.keys()].map(String)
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
  const { hyperparameters, unmatched = [] } = algorithmNamed(algorithm)
  const known = Object.entries(hyperparameters).flatMap(([name, { sb3, cleanRl }]) => [sb3 ?? [], cleanRl ?? [], snakeCase(name)].flat())
  return [...known, ...unmatched.flatMap(({ names }) => names)]
}

function unknown(keyword: string, known: readonly string[]): Fault {
  const names = [...PARAMETERS, ...known.map(snakeCase)]
  const [close] = nearest(snakeCase(hyperparameterMeant(keyword) ?? keyword), [...new Set(names)], 1)
  const nearby = close === undefined ? 'help(grapevine.train) lists what it takes' : `did you mean ${close}?`
  return { code: 'keyword', message: `train() has no keyword "${keyword}"; ${Object.hasOwn(INSTEAD, keyword) ? INSTEAD[keyword] : nearby}` }
}
