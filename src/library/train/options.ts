/**
 * The options of `train`, and their conversion into a request for the session (session/train/request.ts). The session validates the flags
 * and hyperparameters among the options.
 */
import { writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { TrainRequest } from '../../session/train/request.ts'
import { snakeCase } from '../../util/advice.ts'
import { usageError } from '../../util/errors.ts'
import type { PeerFlags } from '../choices.ts'
import type { EnvironmentLike, Kwargs } from '../environments.ts'
import type { Rule } from '../rules.ts'
import type { Hyperparameters } from './hyperparameters.ts'

/**
 * The training statistics that a callback gets. Means cover the last 100 episodes, and no episode from before `setAttr` last changed a
 * value.
 */
export interface Statistics {
  /** The environment steps of this peer, including those of earlier calls in the same data folder. */
  readonly steps: number
  /** The environment steps of all peers together, including those of earlier calls. */
  readonly swarmSteps: number
  readonly updates: number
  readonly episodes: number
  /** The seconds since this call began to train. */
  readonly seconds: number
  /** The mean episode return, or null before the first episode has ended. */
  readonly returnMean: number | null
  /** The mean of `info.is_success` at the ends of episodes. Null if the environment does not report that key. */
  readonly successRate: number | null
  /** The means of the other numbers in each episode's last `info`, by key. */
  readonly info: Readonly<Record<string, number>>
  /** For each key of `info` that comes at every step, such as a cost: the mean of its sums over an episode. */
  readonly infoSums: Readonly<Record<string, number>>
  /** The number of other peers that are training the run now. */
  readonly peers: number
  readonly dataDir: string
  /** The dashboard's URL. */
  readonly dashboard: string | null
  /**
   * The invite token that others pass as `join`. The token makes them trusted peers, so this property is not enumerable and does not appear
   * when the statistics are logged.
   */
  readonly invitation: string | null
  /**
   * The mean return of the latest evaluation with greedy actions, and this peer's step count at that evaluation. Both are null before the
   * first evaluation.
   */
  readonly evalMean: number | null
  readonly evalSteps: number | null
  /** Set if `returnMean` is only a lower or upper bound, because it includes episodes that may never end. */
  readonly returnBound?: 'lower' | 'upper'
  /**
   * Sets a property of every training instance, here and on `hosts`, before that instance's next reset. The value must be plain data, and
   * is set again when the run is continued. Evaluations use the environment without these changes.
   */
  setAttr(name: string, value: unknown): void
  /**
   * Calls a method of every training instance before that instance's next reset. An instance gets every call that it has missed, or
   * only the latest once a method has had more than 100.
   */
  envMethod(name: string, ...args: unknown[]): void
}

/** The flags that `train` sets itself, or with which it could not return a policy. */
type NotInTrain = 'env' | 'evalEnv' | 'baseline' | 'dataDir' | 'set' | 'resume' | 'continue' | 'observe' | 'network'

export interface OwnOptions<EnvKwargs = Kwargs> {
  /**
   * The environment steps that this peer, and each peer on `hosts`, makes. A continued run makes this many further steps. A new run's
   * hyperparameter schedules end at this count.
   */
  readonly steps?: number
  /** The environment steps of all trusted peers together, as an alternative to `steps`. With this limit, more machines finish sooner. */
  readonly totalSteps?: number
  /** The minutes to train. A continued run trains for this many further minutes. */
  readonly minutes?: number
  /**
   * A settings file as for `grapevine start --config`, an rl-zoo3 hyperparameter file, or an object with the same content. The other
   * options override its values.
   */
  readonly config?: string | URL | Kwargs
  /** The options that the environment's constructor or `make` gets. */
  readonly envKwargs?: EnvKwargs
  /**
   * The environment in which evaluations, baselines, the best policy and the summary are measured. Its episodes are never used for
   * training.
   */
  readonly evalEnv?: EnvironmentLike
  /** Your own controller. The summary says first whether the policy beats it, on the same episodes. */
  readonly baseline?: Rule
  /** The options of `evalEnv`. Without `evalEnv`, they override `envKwargs` in evaluations. */
  readonly evalEnvKwargs?: Kwargs
  /** The folder for checkpoints. If it already holds a run, that run is continued. The default is a new folder in ~/.grapevine. */
  readonly dataDir?: string | URL
  /**
   * Called up to four times a second, and once at the end. Training ends when the callback returns false. An asynchronous callback is not
   * called again until its promise has settled.
   */
  readonly callback?: (now: Statistics) => unknown
  /** The policy to return: the last, or the best, which is the default. Giving `best` also leaves evaluations more time. */
  readonly keep?: 'last' | 'best'
  /** The invite token or address of a run to join. That run then decides the algorithm, the seed and the hyperparameters. */
  readonly join?: string | readonly string[]
  /** The number of worker processes for a Python environment. By default, as many are used as make training faster. */
  readonly processes?: number
  /**
   * By default, an exception of the environment is printed and ends only that episode. With true, an environment that has worked and then
   * keeps failing is also waited for, up to 15 minutes. With false, the exception ends training.
   */
  readonly restartEnvs?: boolean
  /** False hides the progress bar and the dashboard's link. Warnings are always printed. */
  readonly verbose?: boolean
  /** Ends training early, as Ctrl-C does. `train` then resolves with the policy so far. */
  readonly signal?: AbortSignal
}

/**
 * The options of Python's `train`, in camel case: the options of the call itself, the flags of `grapevine start`, and hyperparameters.
 * @interface
 */
export type TrainOptions<EnvKwargs = Kwargs> = OwnOptions<EnvKwargs> & Omit<PeerFlags, NotInTrain> & Hyperparameters

/** Validates `options`, and returns the part of the session's request that does not depend on the environment. Throws `usage`. */
export function requestOf(options: TrainOptions): Omit<TrainRequest, 'env' | 'set' | 'dataDir' | 'config'> {
  if (typeof options !== 'object' || options === null)
    throw usageError(`train() takes its options as an object, such as { steps: 100_000 }, not ${String(options)}.`)
  const { steps, totalSteps, minutes, config, dataDir, callback, keep = 'last', join: joined, signal, ...others } = options
  const { envKwargs: _, evalEnv: __, evalEnvKwargs: ___, baseline: ____, processes, restartEnvs, verbose, ...settings } = others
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
    restarts: restartEnvs === true,
    hasFolder: dataDir !== undefined,
    keywords: Object.fromEntries(
      Object.entries(settings).flatMap(([name, value]) => (isUnset(name, value) ? [] : [[name, plainValue(name, value)]])),
    ),
  }
}

/** The path of the settings file. If `config` is an object, it is first written to a file in `folder`. */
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

/**
 * Converts an option's value to plain JSON data, and throws `usage` if that is impossible. The keys of `policyKwargs` and similar options
 * are converted from camel case to snake case.
 */
export function plainValue(name: string, value: unknown): unknown {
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
