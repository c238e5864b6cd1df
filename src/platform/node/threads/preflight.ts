/**
 * A preflight tries out a custom environment or network in its own thread before anything else uses it. If the user's code hangs, the user
 * gets a clear error and nothing else is blocked. A survey is a further check, which looks for faults that raise no error, such as
 * instances that share state (envs/module/survey.ts).
 */

import { resolve as absolute } from 'node:path'
import { type Survey, surveyEnvironment } from '../../../envs/module/survey.ts'
import type { Options } from '../../../envs/options.ts'
import { knownDescriptions } from '../../../envs/python/tasks/description.ts'
import { namedSource, sourceOf } from '../../../envs/source.ts'
import type { LearnerSettings, OwnModule } from '../../../ports/learner-settings.ts'
import type { NetworkSpec } from '../../../ports/model.ts'
import { flag } from '../../../util/advice.ts'
import { configureNative } from '../../../util/tensorflow-installation.ts'
import type { NetworkPreflightCalls } from '../entries/network-preflight-worker.ts'
import type { PreflightCalls } from '../entries/preflight-worker.ts'
import { PREFLIGHT_MS } from '../limits.ts'
import { type Preflight, REMOTE, type SurveyJob } from './preflight-protocol.ts'
import { PreflightThread } from './preflight-thread.ts'

type Thread = PreflightThread<PreflightCalls>

const ANY_IN_PYTHON = 'a Python environment'

/**
 * A preflight thread that is kept for the next survey. `what` names the module and options whose steps the thread has recorded, or is
 * ANY_IN_PYTHON if the thread can survey any Python environment.
 */
let waiting: { readonly what: string; readonly thread: Thread } | null = null

/**
 * Tries the environment that --env names, created with `options`. Reports the problems that prevent training, or with `full` all problems.
 * Throws `environment_module` if the module is not an environment at all, or if one call takes `limitMs`. `instances` limits how many
 * instances the full check creates at once.
 */
export async function tryModule(
  path: string,
  full: boolean,
  limitMs = PREFLIGHT_MS,
  options: Options = {},
  instances?: number,
): Promise<Preflight> {
  const thread = threadFor(path, limitMs)
  const found = full ? thread.call('examine', path, options, instances) : thread.call('try', path, options)
  return noted(path, options, thread, found).finally(() => thread.end())
}

/**
 * Runs the quick check, and keeps its thread so that the module's next survey can reuse the recorded steps. The caller must call
 * `endPreflight` afterwards.
 */
export async function tryBeforeSurvey(path: string, options: Options): Promise<Preflight> {
  const thread = threadFor(path)
  const found = await noted(path, options, thread, thread.call('try', path, options)).catch(async (error: unknown) => {
    await thread.end()
    throw error
  })
  // The thread cannot be kept for an asynchronous module, whose instances live in a further thread that has ended with the check.
  if (found.isRemote || waiting !== null) await thread.end()
  else waiting = { what: nameOf(path, options), thread }
  return found
}

/**
 * Starts the thread for the survey of a Python environment, so that the thread loads while Python starts. The caller must call
 * `endPreflight`.
 */
export function loadSurveyAhead(path: string): void {
  try {
    waiting ??= { what: ANY_IN_PYTHON, thread: threadFor(path) }
  } catch {
    // The system allows no further thread. The survey tries again.
  }
}

export async function endPreflight(): Promise<void> {
  const thread = waiting?.thread
  waiting = null
  await thread?.end()
}

/** Runs `surveyEnvironment` in a preflight thread on what --env names. Throws what `tryModule` and the environment throw. */
export function surveyModule(path: string, options: Options, how: SurveyJob): Promise<Survey> {
  const what = namedSource(path)?.inPython ? ANY_IN_PYTHON : nameOf(path, options)
  const thread = waiting?.what === what ? waiting.thread : threadFor(path)
  if (thread === waiting?.thread) waiting = null
  return noted(path, options, thread, thread.call('survey', path, options, how, knownDescriptions())).finally(() => thread.end())
}

/**
 * Surveys a loaded environment. An environment that the user's program registered exists only in this thread, and so is surveyed in this
 * thread.
 */
export async function surveyOf(id: string, module: OwnModule | undefined, options: Options, how: SurveyJob): Promise<Survey> {
  if (module === undefined && !sourceOf(id).bundled) return surveyEnvironment(id, options, { ...how, nowMs: () => performance.now() })
  return surveyModule(module?.file ?? id, options, how)
}

function threadFor(path: string, limitMs = PREFLIGHT_MS): Thread {
  const what = `The module ${path} cannot serve as an environment`
  const thread: Thread = new PreflightThread('preflight-worker', 'environment_module', what, limitMs)
  Atomics.store(thread.words, REMOTE, Number(remoteFiles.has(path)))
  return thread
}

/** Awaits the result of a check or survey, and caches that result and whether the module is asynchronous. */
async function noted<T extends Preflight | Survey>(path: string, options: Options, { words }: Thread, finding: Promise<T>): Promise<T> {
  const found = await finding
  if (words[REMOTE] === 1) remoteFiles.add(path).add(absolute(path))
  const what = nameOf(path, options)
  last = { ...(last?.what === what && last), ...found, what }
  return found
}

/** The modules that a preflight has found to be asynchronous, so that later preflights need not import them twice. */
const remoteFiles = new Set<string>()

type Measured = Pick<Preflight, 'stepMs' | 'cost' | 'saves' | 'agents'>

/** The cached measurements of the last completed preflight. Start-up checks a module first and asks for its step time later. */
let last: ({ readonly what: string } & Measured & Partial<Pick<Survey, 'differs'>>) | null = null

/**
 * Returns the measurements that are needed to plan a module's workers, from the cache or from a new preflight. The result is empty if the
 * preflight fails.
 */
export async function measuredModule(path: string, options: Options): Promise<Measured> {
  if (last?.what === nameOf(path, options) && last.cost !== undefined) return last
  return tryModule(path, false, undefined, options).catch(() => ({}))
}

/** Whether one instance of the environment changes another's steps, from the cache or from a new survey. False if the survey fails. */
export async function sharesState(path: string, options: Options): Promise<boolean> {
  const isKnown = last?.what === nameOf(path, options) && last.differs !== undefined
  const survey = isKnown ? last : await surveyModule(path, options, { instances: 2, depth: 'brief' }).catch(() => null)
  return survey?.differs === 'state'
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
  const thread = new PreflightThread<NetworkPreflightCalls>('network-preflight-worker', 'network_module', what, limitMs)
  const spec = job === null ? thread.call('load', module) : thread.call('build', module, job.like, job.seed, job.backend)
  return spec.finally(() => thread.end())
}
