/** The library's `train`. Each call runs one daemon in a worker thread (../thread). */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import type { AnyEnvironment } from '../../envs/contract/declared.ts'
import { namedSource } from '../../envs/identity/source.ts'
import { usageError } from '../../util/errors.ts'
import { type EnvironmentLike, type KwargsFor, livesHere, type Named, named, requireReadKwargs, travels } from '../environments.ts'
import { namedRule } from '../rules.ts'
import { requireUsableInThread } from '../thread/usable.ts'
import { Call } from './call.ts'
import { configFile, pathOf, requestOf, type TrainOptions } from './options.ts'
import { type TrainedPolicy, trainedPolicy } from './policy.ts'

/**
 * Trains a policy, and resolves with it. Ctrl-C or `signal` ends training early, with the policy so far.
 *
 *     const policy = await train(Shop, { steps: 200_000, learningRate: 3e-4 })
 *     policy.act(observation, { deterministic: true })
 *
 * An environment that is a class or function is stepped in the calling thread. A file is stepped on all cores, and can be copied to
 * `hosts`; `train<Shop>('./shop.ts')` gives its policy the types of `Shop`. Rejects with a GrapevineError, whose `cause` is the
 * environment's own error if that ended training.
 */
export function train<Env extends AnyEnvironment, Options = never>(
  env: Exclude<EnvironmentLike<Env, Options>, string | URL>,
  options: TrainOptions<NoInfer<KwargsFor<Options>>>,
): Promise<TrainedPolicy<Env>>
export function train<Env = unknown>(env: string | URL, options: TrainOptions): Promise<TrainedPolicy<Env>>
export function train<Options = never>(
  env: EnvironmentLike<AnyEnvironment, Options>,
  options: TrainOptions<NoInfer<KwargsFor<Options>>>,
): Promise<TrainedPolicy>
export async function train(env: EnvironmentLike, options: TrainOptions = {}): Promise<TrainedPolicy> {
  const asked = requestOf(options)
  const { config, dataDir, envKwargs, processes, keep, signal } = options
  const trained = named(env, envKwargs)
  const evaluated = evalEnvOf(env, options)
  const rule = options.baseline === undefined ? null : namedRule(options.baseline)
  requireUsableInThread({ ...asked.keywords, env, evalEnv: options.evalEnv })
  if (processes !== undefined && !('flag' in trained && namedSource(trained.flag)?.inPython)) {
    const message = `processes is for an environment in Python, which ${trained.name} is not; cores limits the threads.`
    throw usageError(message)
  }
  requireReadKwargs(env, envKwargs, options.accept)
  requireReadKwargs(options.evalEnv ?? env, options.evalEnvKwargs, options.accept)
  signal?.throwIfAborted()
  const folder = dataDir === undefined ? newFolder(trained.name) : resolve(pathOf(dataDir))
  const call = new Call(trained, options)
  try {
    const { thread } = call
    const local = processes === undefined ? [] : [`processes=${processes}`]
    const request = {
      ...asked,
      ...(keep && { keep }),
      env: thread.flagOf(trained),
      set: [...[...trained.options, ...local].map((one) => `env.${one}`), ...(evaluated?.options.map((one) => `evalEnv.${one}`) ?? [])],
      keywords: {
        ...asked.keywords,
        ...(evaluated?.named && { evalEnv: thread.flagOf(evaluated.named) }),
        ...(rule && { baseline: thread.flagOf(rule) }),
      },
      config: config === undefined ? null : configFile(config, thread.notes),
      dataDir: folder,
    }
    return trainedPolicy(await call.run(request), { env, envKwargs })
  } finally {
    await call.end()
    if (dataDir === undefined && !existsSync(join(folder, 'checkpoints'))) rmSync(folder, { recursive: true, force: true })
  }
}

/**
 * The evaluation environment and its options, or null if evaluations use the training environment unchanged. A result without `named` means
 * the training environment with other options.
 */
function evalEnvOf(
  env: EnvironmentLike,
  { evalEnv, evalEnvKwargs, envKwargs }: TrainOptions,
): { named?: Named; options: readonly string[] } | null {
  if (evalEnv === undefined && evalEnvKwargs === undefined) return null
  const own = named(evalEnv ?? env, evalEnvKwargs, 'evalEnvKwargs')
  if (evalEnv !== undefined) return { named: own, options: own.options }
  if (!livesHere(env) || Object.entries(evalEnvKwargs!).every(travels)) return { options: own.options }
  const merged = named(env, { ...envKwargs, ...evalEnvKwargs })
  return { named: merged, options: merged.options }
}

/** The path for a new data folder in ~/.grapevine, where `grapevine runs` looks for runs. The folder's name includes the local time. */
function newFolder(name: string): string {
  const runs = join(homedir(), '.grapevine')
  mkdirSync(runs, { recursive: true, mode: 0o700 })
  const time = new Date().toLocaleString('sv').replace(/[-:]/g, '').replace(' ', '-')
  return join(runs, `${name}-${time}-${randomBytes(2).toString('hex')}`)
}
