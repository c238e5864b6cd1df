/** What `train` takes, and the request that it makes of a session (session/train/request.ts), which checks the other keywords. */
import { writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { TrainRequest } from '../../session/train/request.ts'
import { snakeCase } from '../../util/advice.ts'
import { usageError } from '../../util/errors.ts'
import type { PeerFlags } from '../choices.ts'
import type { EnvironmentLike, Kwargs } from '../environments.ts'
import type { Hyperparameters } from './hyperparameters.ts'

/** How training stands, as a callback gets it. Means are over the last 100 episodes since `setAttr` changed a value. */
export interface Statistics {
  /** The environment steps of this peer, with those of earlier calls in the same data folder. */
  readonly steps: number
  /** The same of all peers together. */
  readonly swarmSteps: number
  readonly updates: number
  readonly episodes: number
  /** The time since this call began to train. */
  readonly seconds: number
  /** Null before the first episode has ended. */
  readonly returnMean: number | null
  /** From `info.is_success`. Null if the environment has none. */
  readonly successRate: number | null
  /** The means of the other numbers in the last `info` of an episode. */
  readonly info: Readonly<Record<string, number>>
  /** The other peers that train the run now. */
  readonly peers: number
  readonly dataDir: string
  /** The dashboard's URL. */
  readonly dashboard: string | null
  /** What others give as `join`. It makes them trusted peers, so it does not show when the statistics are logged. */
  readonly invitation: string | null
  /** The mean return of the latest evaluation with greedy actions, and this peer's steps then. Null before the first. */
  readonly evalMean: number | null
  readonly evalSteps: number | null
  /** Set if `returnMean` includes episodes that may never end. */
  readonly returnBound?: 'lower' | 'upper'
  /**
   * Sets a property of every training instance, here and on `hosts`, before that instance's next reset. The value must be plain data. It
   * also holds when the run is continued. Evaluations keep the environment as it was given.
   */
  setAttr(name: string, value: unknown): void
  /** Calls a method of every training instance when `setAttr` would set a property. An instance gets only the latest call of each. */
  envMethod(name: string, ...args: unknown[]): void
}

/** The flags that `train` sets itself, or with which it could not return a policy. */
type NotInTrain = 'env' | 'evalEnv' | 'dataDir' | 'set' | 'resume' | 'continue' | 'observe' | 'network'

export interface OwnOptions {
  /** The environment steps of this peer, and of each host's. If a run is continued, so many more. A new run's schedules end there. */
  readonly steps?: number
  /** In place of `steps`: the steps of all trusted peers together, so that more machines finish sooner. */
  readonly totalSteps?: number
  /** The time to train. If a run is continued, so much more. */
  readonly minutes?: number
  /** A settings file as for `grapevine start --config`, one of rl-zoo3, or an object with the same content. Options override it. */
  readonly config?: string | URL | Kwargs
  /** The options that the environment's constructor or `make` gets. */
  readonly envKwargs?: Kwargs
  /** Where evaluations, baselines, the best policy and the summary are measured. Nothing is learned from it. */
  readonly evalEnv?: EnvironmentLike
  /** The options of `evalEnv`. Without `evalEnv`, they override `envKwargs` in evaluations. */
  readonly evalEnvKwargs?: Kwargs
  /** Where checkpoints are kept. A run that is there is continued. By default a new folder in ~/.grapevine. */
  readonly dataDir?: string | URL
  /** Called up to four times a second, and at the end. Training ends when it returns false. It is not called again while it is awaited. */
  readonly callback?: (now: Statistics) => unknown
  /** The policy to return: the last, or the best by evaluations. By default the last, unless it is clearly worse than the best. */
  readonly keep?: 'last' | 'best'
  /** The invite token or address of a run to take part in, which then decides algorithm, seed and hyperparameters. */
  readonly join?: string | readonly string[]
  /** The worker processes of a Python environment. By default as many as pay. */
  readonly processes?: number
  /** By default an exception of the environment costs only its episode, and is printed. With false, it ends training. */
  readonly restartEnvs?: boolean
  /** False hides the progress bar and the dashboard's link. Warnings are always printed. */
  readonly verbose?: boolean
  /** Ends training early, as Ctrl-C does. `train` then resolves with the policy so far. */
  readonly signal?: AbortSignal
}

/**
 * The options of Python's `train` in camel case: its own, the flags of `grapevine start`, and hyperparameters.
 * @interface
 */
export type TrainOptions = OwnOptions & Omit<PeerFlags, NotInTrain> & Hyperparameters

/** The part of the request that needs no environment. Throws `usage`. */
export function requestOf(options: TrainOptions): Omit<TrainRequest, 'env' | 'set' | 'dataDir' | 'config'> {
  if (typeof options !== 'object' || options === null)
    throw usageError(`train() takes its options as an object, such as { steps: 100_000 }, not ${String(options)}.`)
  const { steps, totalSteps, minutes, config, dataDir, callback, keep = 'last', join: joined, signal, ...others } = options
  const { envKwargs: _, evalEnv: __, evalEnvKwargs: ___, processes, restartEnvs, verbose, ...settings } = others
  if (callback !== undefined && typeof callback !== 'function') throw usageError(`callback must be a function, not ${shown(callback)}.`)
  if (signal !== undefined && !(signal instanceof AbortSignal))
    throw usageError('signal must be an AbortSignal, such as controller.signal.')
  if (keep !== 'last' && keep !== 'best') throw usageError(`keep must be "last" or "best", not ${shown(keep)}.`)
  if (dataDir !== undefined && !isPath(dataDir)) throw usageError(`dataDir must be the path of a folder, not ${shown(dataDir)}.`)
  if (config !== undefined && !isPath(config) && (typeof config !== 'object' || config === null))
    throw usageError(`config must be the path of a settings file, or an object, not ${shown(config)}.`)
  for (const [name, value] of Object.entries({ restartEnvs, verbose }))
    if (value !== undefined && typeof value !== 'boolean') throw usageError(`${name} must be true or false, not ${shown(value)}.`)
  for (const [name, value] of Object.entries({ steps, totalSteps, processes }))
    if (value !== undefined && !(Number.isSafeInteger(value) && value > 0))
      throw usageError(`${name} must be a whole number above 0${name === 'processes' ? '' : ', such as 100_000'}, not ${shown(value)}.`)
  if (minutes !== undefined && !(Number.isFinite(minutes) && minutes > 0))
    throw usageError(`minutes must be a number above 0, such as 30, not ${shown(minutes)}.`)
  if (steps !== undefined && totalSteps !== undefined)
    throw usageError('train() takes either steps (of each peer) or totalSteps (of all peers together); leave one out.')
  const ends = [steps, totalSteps, minutes, settings.until, callback, joined, signal, settings.nTimesteps]
  return {
    steps: steps ?? null,
    totalSteps: totalSteps ?? null,
    minutes: minutes ?? null,
    threshold: null,
    join: joined === undefined ? null : ([plainValue('join', joined)].flat() as string[]),
    needsEnd: ends.every((end) => end === undefined),
    hasFolder: dataDir !== undefined,
    keywords: Object.fromEntries(
      Object.entries(settings).flatMap(([name, value]) => (isUnset(name, value) ? [] : [[name, plainValue(name, value)]])),
    ),
  }
}

/** The path of the settings file. An object is written to a file in `folder`. */
export function configFile(config: NonNullable<OwnOptions['config']>, folder: string): string {
  if (isPath(config)) return pathOf(config)
  const path = join(folder, 'config')
  writeFileSync(path, JSON.stringify(Object.fromEntries(Object.entries(config).map(([name, value]) => [name, plainValue(name, value)]))))
  return path
}

export function pathOf(path: string | URL): string {
  return path instanceof URL ? fileURLToPath(path) : path.replace(/^~(?=$|[/\\])/, () => homedir())
}

function isPath(value: unknown): value is string | URL {
  return (typeof value === 'string' && value !== '') || value instanceof URL
}

function isUnset(name: string, value: unknown): boolean {
  return value === undefined || (name === 'hosts' && Array.isArray(value) && value.length === 0) || (name === 'search' && value === false)
}

/** `value` as JSON has it. The members of `policyKwargs` may be in camel case too. */
function plainValue(name: string, value: unknown): unknown {
  const replace = (key: string, one: unknown): unknown => {
    if (
      typeof one === 'function' ||
      typeof one === 'symbol' ||
      typeof one === 'bigint' ||
      (typeof one === 'number' && !Number.isFinite(one))
    ) {
      const schedule = /^(learningRate|clipRange)$/.test(name)
        ? `; for a linear schedule give ${name} and final${name[0]!.toUpperCase()}${name.slice(1)}`
        : ''
      throw usageError(`${name} must be a finite number, a text, true, false, null or a list of them, not ${shown(one)}${schedule}.`)
    }
    const isRenamed = name.endsWith('Kwargs') && typeof one === 'object' && one !== null && !Array.isArray(one) && key === ''
    return isRenamed ? Object.fromEntries(Object.entries(one).map(([member, inner]) => [snakeCase(member), inner])) : one
  }
  return value instanceof URL ? pathOf(value) : JSON.parse(JSON.stringify(value, replace) ?? 'null')
}

function shown(value: unknown): string {
  return typeof value === 'function' ? 'a function' : typeof value === 'string' ? JSON.stringify(value) : String(value)
}
