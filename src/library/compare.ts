/** The library's `compare`. Each call runs `grapevine compare` in a child process (cli/compare/request.ts), and ends it like Ctrl-C. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { PROGRAM } from '../launch/package.ts'
import type { Ranking } from '../sim/compare/rankings.ts'
import { CALLER_VARIABLE } from '../util/advice.ts'
import { withVisibleControls } from '../util/control-characters.ts'
import { GrapevineError, usageError } from '../util/errors.ts'
import { parsedJson } from '../util/json.ts'
import { type Kwargs, livesHere, named } from './environments.ts'
import { printable } from './printable.ts'
import type { Hyperparameters } from './train/hyperparameters.ts'
import { onInterrupt } from './train/interrupts.ts'
import { plainValue, type TrainOptions } from './train/options.ts'

type OfTrain = 'steps' | 'minutes' | 'until' | 'threshold' | 'seed' | 'search' | 'evalEvery' | 'deterministic' | 'accept' | 'envKwargs'
type OfHosts = 'hosts' | 'requirements' | 'envVars' | 'include' | 'exclude'

/** The options of `compare`. A hyperparameter applies to all runs, and `seed` is the first of the seeds. */
export interface CompareOptions extends Pick<TrainOptions, OfTrain | OfHosts | 'verbose' | 'signal'>, Hyperparameters {
  /** The algorithms to compare. By default, the one that `train` would choose. */
  readonly algo?: string | readonly string[]
  readonly preset?: string | readonly string[]
  /** The values to try, for hyperparameters and for the environment's options: `{ learningRate: [1e-3, 3e-4], 'env.size': [5, 9] }`. */
  readonly vary?: Readonly<Record<string, readonly unknown[]>>
  /** The number of runs of each setting. The default is 3. */
  readonly seeds?: number
  /** The runs at a time on this machine. The default is one for each core, and 0 leaves all runs to `hosts`. */
  readonly jobs?: number
  /** The cores of each run. The default is 1. */
  readonly cores?: number
  /** The episodes that score a run. By default they take up to a sixth of its steps, and are at most 100. */
  readonly episodes?: number
  /** The file that keeps the results, so that the same call resumes. The default is compare.jsonl, with the runs in compare-runs. */
  readonly results?: string | URL
  /** Files for the learning curves. */
  readonly csv?: string | URL
  readonly svg?: string | URL
}

export interface Comparison {
  /** A ranking for each combination of the environment's options that were varied beside other settings. Otherwise there is one. */
  readonly rankings: readonly Ranking[]
  /** The runs that have neither finished nor failed, as after Ctrl-C. */
  readonly unfinished: number
  /** The tables and conclusions, as they were printed. */
  readonly text: string
}

type Message =
  | { readonly event: 'line'; readonly text: string }
  | { readonly event: 'warning' | 'error'; readonly code: string; readonly message: string }
  | ({ readonly event: 'comparison' } & Comparison)

/**
 * Trains each combination of settings with several seeds, on this machine's cores and on `hosts`, and ranks the settings.
 *
 *     const { rankings: [ranking] } = await compare('./room.ts', { steps: 20_000, algo: ['ppo', 'sac'], seeds: 5, hosts: 'a:4,b:4' })
 *     const policy = await loadPolicy(ranking.best.policyFile)
 *
 * A run that fails is listed among its setting's `failures`. Ctrl-C or `signal` resolves with the runs so far. Rejects with a
 * GrapevineError for a wrong option, before any run begins.
 */
export async function compare(env: string | URL, options: CompareOptions): Promise<Comparison> {
  const request = requestOf(env, options)
  const { signal, verbose = true } = options
  signal?.throwIfAborted()
  const child = spawn(process.execPath, [PROGRAM, 'compare', '--attached', '--json'], {
    env: { ...process.env, [CALLER_VARIABLE]: 'train.ts' },
    // Ctrl-C reaches only this process, which then closes the child's input.
    detached: process.platform !== 'win32',
    windowsHide: true,
  })
  const stop = (): void => void child.stdin.end()
  const interrupts = onInterrupt(stop)
  signal?.addEventListener('abort', stop)
  child.stdin.on('error', () => undefined).write(`${JSON.stringify(request)}\n`)
  const show = (text: string): boolean => process.stderr.write(`${withVisibleControls(text)}\n`)
  let outcome: Comparison | GrapevineError | undefined
  createInterface({ input: child.stdout }).on('line', (line) => {
    const message = Object(parsedJson(line)) as Message
    if (message.event === 'line' && verbose) show(message.text)
    if (message.event === 'warning') show(`Grapevine: ${message.message}`)
    if (message.event === 'error') outcome = new GrapevineError(message.code, 'local', message.message)
    if (message.event === 'comparison') outcome = { rankings: message.rankings, unfinished: message.unfinished, text: message.text }
  })
  // The command repeats its error on stderr, where the environment's own prints go too.
  createInterface({ input: child.stderr }).on('line', (line) => line.startsWith('grapevine: ') || show(line))
  const [code, killedBy] = await once(child, 'close').finally(() => {
    signal?.removeEventListener('abort', stop)
    interrupts.release()
  })
  outcome ??= new GrapevineError('comparison', 'local', `The comparison's process ended with ${killedBy ?? code} before it had a result.`)
  if (outcome instanceof GrapevineError) throw printable(outcome)
  return outcome
}

function requestOf(env: string | URL, options: CompareOptions): object {
  if (typeof options !== 'object' || options === null)
    throw usageError('compare() takes its options as an object, such as { steps: 100_000 }.')
  const { envKwargs, vary = {}, signal, verbose: _, ...keywords } = options
  if (signal !== undefined && !(signal instanceof AbortSignal))
    throw usageError('signal must be an AbortSignal, such as controller.signal.')
  const environment = named(env, envKwargs)
  if (livesHere(env) || !('flag' in environment))
    throw usageError(
      `compare() trains in other processes, and ${environment.name} exists only in this program; export it as the default of a module, and give that module's path, such as './env.ts'.`,
    )
  const valuesOf = ([name, values]: readonly [string, readonly unknown[]]): [string, unknown] => {
    if (!Array.isArray(values) || values.length === 0) throw usageError(`vary.${name} must be a list of the values to try.`)
    if (!name.startsWith('env.')) return [name, plainValue(name, values)]
    const written = (kwargs: Kwargs): string => named(env, kwargs, 'vary').options[0]?.replace(/^.*?=/s, '') ?? 'null'
    return [name, values.map((value) => written({ [name.slice('env.'.length)]: value }))]
  }
  const given = Object.entries(keywords).filter(([name, value]) => value !== undefined && !(name === 'hosts' && String(value) === ''))
  return {
    ...{ env: environment.flag, set: environment.options.map((one) => `env.${one}`), threshold: null },
    vary: Object.fromEntries(Object.entries(vary).map(valuesOf)),
    keywords: Object.fromEntries(given.map(([name, value]) => [name, plainValue(name, value)])),
  }
}
