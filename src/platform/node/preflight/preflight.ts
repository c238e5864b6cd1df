/**
 * A preflight tries out a custom environment or network in its own thread before anything else uses it. If the user's code hangs, the user
 * gets a clear error and nothing else is blocked. The rehearsal of a new run goes on in the same thread (stage.ts).
 */

import { resolve as absolute } from 'node:path'
import type { Options } from '../../../envs/contract/options/options.ts'
import { namedSource } from '../../../envs/identity/source.ts'
import { inheritDescriptions, knownDescriptions } from '../../../envs/python/tasks/description.ts'
import type { LearnerSettings, OwnModule } from '../../../ports/learner-settings.ts'
import type { NetworkSpec } from '../../../ports/model.ts'
import { flag } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { configureNative } from '../../../util/tensorflow-installation.ts'
import { REMOTE } from '../clients/progress.ts'
import { ClientThread, type Running } from '../clients/thread.ts'
import { PREFLIGHT_MS } from '../limits.ts'
import type { Preflight } from './result.ts'

export type Thread = ClientThread<'check'>

const ANY_IN_PYTHON = 'a Python environment'

/**
 * A preflight thread that is kept for the next rehearsal. `what` names the module and options whose steps the thread has recorded, or is
 * ANY_IN_PYTHON if the thread can play any Python environment.
 */
let waiting: { readonly what: string; readonly thread: Thread } | null = null

export interface Trial {
  /** The time that one call of the environment may take. */
  readonly limitMs?: number
  /** If true, the thread is kept, so that the module's rehearsal can use the recorded steps. The caller must then call `endPreflight`. */
  readonly rehearses?: boolean | undefined
}

/**
 * Tries the environment that --env names, created with `options`, and reports the problems that prevent training. Throws
 * `environment_module` if the module is not an environment at all, or if one call takes too long.
 */
export async function tryModule(path: string, options: Options = {}, { limitMs, rehearses }: Trial = {}): Promise<Preflight> {
  const thread = threadFor(path, limitMs)
  const found = await thread.call('try', path, options).catch(async (error: unknown) => {
    await thread.end()
    throw error
  })
  if (found.isRemote || thread.progress[REMOTE] === 1) remoteFiles.add(path).add(absolute(path))
  last = { ...found, what: nameOf(path, options) }
  // The thread cannot be kept for an asynchronous module, whose instances live in a further thread that has ended with the check.
  if (!rehearses || found.isRemote || waiting !== null) await thread.end()
  else waiting = { what: nameOf(path, options), thread }
  return found
}

/** Starts the thread for the rehearsal of a Python environment, so that it loads while Python starts. The caller must call `endPreflight`. */
export function loadRehearsalAhead(path: string): void {
  try {
    waiting ??= { what: ANY_IN_PYTHON, thread: threadFor(path) }
  } catch {
    // The system allows no further thread. The rehearsal tries again.
  }
}

/**
 * Has the rehearsal's thread load the Python environment `path`, so that its plays need no further import. This thread then knows the
 * environment's description too. Throws the errors of `describe`. The caller must call `endPreflight`.
 */
export async function describeForRehearsal(path: string, options: Options): Promise<void> {
  loadRehearsalAhead(path)
  if (waiting?.what === ANY_IN_PYTHON)
    inheritDescriptions({ ...knownDescriptions(), ...(await waiting.thread.call('describe', path, options)) })
}

export async function endPreflight(): Promise<void> {
  const thread = waiting?.thread
  waiting = null
  await thread?.end()
}

/** The thread that was kept for this environment, or else a new one. The caller must end it. */
export function takeThread(path: string, options: Options, limitMs?: number): Thread {
  const what = namedSource(path)?.inPython ? ANY_IN_PYTHON : nameOf(path, options)
  const thread = waiting?.what === what ? waiting.thread : threadFor(path, limitMs)
  if (thread === waiting?.thread) waiting = null
  return thread
}

function threadFor(path: string, limitMs = PREFLIGHT_MS): Thread {
  const what = `The module ${path} cannot serve as an environment`
  const thread = new ClientThread('check', { limitMs, failed: failing('environment_module', what) })
  Atomics.store(thread.progress, REMOTE, Number(remoteFiles.has(path)))
  return thread
}

function failing(code: string, what: string): Running['failed'] {
  return (clause, data) => new GrapevineError(code, 'local', `${what}: ${clause}.`, data)
}

/** The modules that a preflight has found to be asynchronous, so that later preflights need not import them twice. */
const remoteFiles = new Set<string>()

type Measured = Pick<Preflight, 'stepMs' | 'cost' | 'saves' | 'agents'>

/** The cached measurements of the last completed preflight. Start-up checks a module first and asks for its step time later. */
let last: ({ readonly what: string } & Measured) | null = null

/**
 * Returns the measurements that are needed to plan a module's workers, from the cache or from a new preflight. The result is empty if the
 * preflight fails.
 */
export async function measuredModule(path: string, options: Options): Promise<Measured> {
  if (last?.what === nameOf(path, options) && last.cost !== undefined) return last
  return tryModule(path, options).catch(() => ({}))
}

function nameOf(path: string, options: Options): string {
  return JSON.stringify([absolute(path), options])
}

/**
 * Tries a custom network and returns its spec. If `job` is null, only imports the module and returns null. Throws `network_module` with the
 * problem. `like` is a network with the required inputs and outputs, and `seed` seeds the weights.
 */
export function tryNetwork(
  module: OwnModule,
  job:
    | ({ readonly like: NetworkSpec; readonly seed: number } & Partial<Pick<LearnerSettings, 'backend' | 'deterministic' | 'cores'>>)
    | null,
  limitMs = PREFLIGHT_MS,
): Promise<NetworkSpec | null> {
  if (job !== null) configureNative(job)
  const what = `The module ${module.file} cannot serve as a network (${flag('network')})`
  const thread = new ClientThread('network check', { limitMs, failed: failing('network_module', what) })
  const spec = job === null ? thread.call('load', module) : thread.call('build', module, job.like, job.seed, job.backend)
  return spec.finally(() => thread.end())
}
