/**
 * Preflights: a custom environment or network is tried in its own thread before anything else uses it. If it hangs, the user gets a clear
 * error and nothing else is blocked.
 */

import { resolve as absolute } from 'node:path'
import { type Survey, surveyEnvironment } from '../../../envs/module/survey.ts'
import type { Options } from '../../../envs/options.ts'
import { sourceOf } from '../../../envs/source.ts'
import type { LearnerSettings, OwnModule } from '../../../ports/learner-settings.ts'
import type { NetworkSpec } from '../../../ports/model.ts'
import { flag } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { configureNative } from '../../../util/tensorflow-installation.ts'
import type { NetworkPreflightCalls } from '../entries/network-preflight-worker.ts'
import type { PreflightCalls } from '../entries/preflight-worker.ts'
import { closeOnSignals } from '../interrupts.ts'
import { PREFLIGHT_MS } from '../limits.ts'
import { sharedWords } from '../modules/threaded/protocol.ts'
import { CalledThread, type CallOptions } from './called-thread.ts'
import { CALLS, PREFLIGHT_WORDS, type Preflight, REMOTE, STAGE, STAGES, type Stage, type SurveyJob } from './preflight-protocol.ts'
import type { Calls } from './serve-calls.ts'

/** The work that a preflight (a trial before training starts) does in its thread. */
type Job<Api extends Calls, T> = (thread: CalledThread<Api>, watched: CallOptions) => Promise<T>

const WHAT = {
  load: 'loading what tries it',
  import: 'importing it',
  make: 'its function "make"',
  reset: 'its reset()',
  step: 'its step()',
  check: 'a call of its environment',
  build: 'its function',
  pass: 'a pass through its model',
} as const satisfies Record<Stage, string>

/**
 * Tries the environment that --env names, created with `options`. Reports the problems that prevent training, or with `full` all problems.
 * Throws `environment_module` if it is not an environment at all, or if one call takes `limitMs`. `instances` limits how many instances the
 * full check creates at once.
 */
export async function tryModule(
  path: string,
  full: boolean,
  limitMs = PREFLIGHT_MS,
  options: Options = {},
  instances?: number,
): Promise<Preflight> {
  return triedEnvironment(path, options, limitMs, (thread, watched) =>
    full ? thread.call('examine', [path, options, instances], watched) : thread.call('try', [path, options], watched),
  )
}

/** Runs `surveyEnvironment` in a preflight thread on what --env names. Throws what `tryModule` and the environment throw. */
export function surveyModule(path: string, options: Options, how: SurveyJob): Promise<Survey> {
  return triedEnvironment(path, options, PREFLIGHT_MS, (thread, watched) => thread.call('survey', [path, options, how], watched))
}

/** Surveys a loaded environment. One that the user's program registered exists only in this thread, and is surveyed here. */
export async function surveyOf(id: string, module: OwnModule | undefined, options: Options, how: SurveyJob): Promise<Survey> {
  if (module === undefined && !sourceOf(id).bundled) return surveyEnvironment(id, options, { ...how, nowMs: () => performance.now() })
  return surveyModule(module?.file ?? id, options, how)
}

async function triedEnvironment<T extends Preflight | Survey>(
  path: string,
  options: Options,
  limitMs: number,
  job: Job<PreflightCalls, T>,
): Promise<T> {
  const words = sharedWords(PREFLIGHT_WORDS)
  words[REMOTE] = Number(remoteFiles.has(path))
  const found = await tried(
    'preflight-worker',
    'environment_module',
    `The module ${path} cannot serve as an environment`,
    limitMs,
    job,
    words,
  )
  if (words[REMOTE] === 1) remoteFiles.add(path).add(absolute(path))
  const what = nameOf(path, options)
  last = { ...(last?.what === what && last), ...found, what }
  return found
}

/** The modules that a preflight has found to be asynchronous, so that later ones need not import them twice. */
const remoteFiles = new Set<string>()

type Measured = Pick<Preflight, 'stepMs' | 'cost' | 'saves' | 'agents'>

/** The cached measurements of the last completed preflight. Start-up checks a module first and asks for its step time later. */
let last: ({ readonly what: string } & Measured & Partial<Pick<Survey, 'differs'>>) | null = null

/**
 * The measurements of a module that planning workers needs, from the cache or from a new preflight. The result is empty if the preflight
 * fails.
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
  return tried<NetworkPreflightCalls, NetworkSpec | null>('network-preflight-worker', 'network_module', what, limitMs, (thread, watched) =>
    job === null ? thread.call('load', [module], watched) : thread.call('build', [module, job.like, job.seed, job.backend], watched),
  )
}

/** A crash or exit of the thread, or one call that lasts `limitMs`, throws an error with `code` whose message begins with `what`. */
async function tried<Api extends Calls, T>(
  entry: string,
  code: string,
  what: string,
  limitMs: number,
  job: Job<Api, T>,
  words = sharedWords(PREFLIGHT_WORDS),
): Promise<T> {
  const stage = () => STAGES[Atomics.load(words, STAGE)]!
  const thread = new CalledThread<Api>(entry, { workerData: words, name: 'preflight' }, (failure) => {
    const silence =
      failure.kind === 'stalled' ? `did not return within ${limitMs / 1_000} s` : 'ended the program; leave out process.exit()'
    const how = failure.kind === 'threw' ? `crashed (${failure.message})` : silence
    return new GrapevineError(code, 'local', `${what}: ${WHAT[stage()]} ${how}.`, { stage: stage() })
  })
  const progress = () => (stage() === 'load' ? null : `${stage()} ${Atomics.load(words, CALLS)}`)
  const release = closeOnSignals()
  try {
    return await job(thread, { deadline: { progress, limitMs, pollMs: limitMs } })
  } finally {
    release()
    await thread.terminate()
  }
}
