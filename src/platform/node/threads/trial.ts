/**
 * An environment or a model of the user's own is tried in a thread before anything else touches it, so that one that never returns is told in a
 * sentence and holds nothing up.
 */
import { resolve as absolute } from 'node:path'
import type { Survey } from '../../../envs/module/survey.ts'
import type { NetworkSpec, OwnModule } from '../../../ports/learner.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { startWorker } from '../entries/start-worker.ts'
import { closeOnSignals } from '../interrupts.ts'
import { TRIAL_MS } from '../limits.ts'
import { type PlainError, restoredError } from './thread-errors.ts'
import {
  CALLS,
  type NetworkTrialData,
  type NetworkTrialReply,
  STAGE,
  STAGES,
  type Stage,
  type SurveyJob,
  TRIAL_WORDS,
  type Trial,
  type TrialData,
} from './trial-protocol.ts'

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
 * What --env names, made with `options`, and what is wrong with it: what keeps it from being learned in, or with `full` everything. Throws
 * `environment_module` where it is no environment at all, or where one call takes `limitMs`. `instances`: how many `full` may create at once.
 */
export async function tryModule(
  path: string,
  full: boolean,
  limitMs = TRIAL_MS,
  options: Readonly<Record<string, unknown>> = {},
  instances?: number,
): Promise<Trial> {
  const job = full ? ({ kind: 'examine', ...(instances === undefined ? {} : { instances }) } as const) : ({ kind: 'try' } as const)
  return triedEnvironment<Trial>(path, options, job, limitMs)
}

/** The survey of what --env names. Throws what `tryModule` and the environment throw. */
export function surveyModule(path: string, options: Readonly<Record<string, unknown>>, how: SurveyJob): Promise<Survey> {
  return triedEnvironment<Survey>(path, options, { kind: 'survey', ...how }, TRIAL_MS)
}

async function triedEnvironment<T extends Trial | Survey>(
  path: string,
  options: TrialData['options'],
  job: TrialData['job'],
  limitMs: number,
): Promise<T> {
  const found = await tried<T>('trial-worker', { path, options, job, stage: stageWord() }, limitMs, (now, how) =>
    failed('environment_module', `The module ${path} cannot serve as an environment`, now, how),
  )
  last = { what: nameOf(path, options), stepMs: found.stepMs }
  return found
}

/** The last trial that came to an end: a start tries a module before it asks how long its steps take. */
let last: { readonly what: string; readonly stepMs: number | undefined } | null = null

/** Milliseconds of one step of what --env names, which is tried unless it just was; null where it fails, whatever the reason. */
export async function stepMsOf(path: string, options: Readonly<Record<string, unknown>>): Promise<number | null> {
  const trial = last?.what === nameOf(path, options) ? last : await tryModule(path, false, undefined, options).catch(() => null)
  return trial?.stepMs ?? null
}

function nameOf(path: string, options: Readonly<Record<string, unknown>>): string {
  return JSON.stringify([absolute(path), options])
}

/**
 * A model of one's own: the network that it makes, or null where `job` is null and its module is only loaded. Throws `network_module` with what
 * is wrong with it.
 */
export async function tryNetwork(module: OwnModule, job: NetworkTrialData['job'], limitMs = TRIAL_MS): Promise<NetworkSpec | null> {
  const stage = stageWord()
  const data: NetworkTrialData = { module, job, stage }
  const reply = await tried<Exclude<NetworkTrialReply, { error: PlainError }>>('network-trial-worker', data, limitMs, (now, how) =>
    failed('network_module', `The module ${module.file} cannot serve as a network (--network)`, now, how),
  )
  return reply.network
}

function stageWord(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(TRIAL_WORDS * Int32Array.BYTES_PER_ELEMENT))
}

async function tried<T extends object>(
  entry: string,
  data: TrialData | NetworkTrialData,
  limitMs: number,
  failedIn: (stage: Stage, how: string) => GrapevineError,
): Promise<T> {
  const { stage } = data
  const worker = startWorker(entry, { workerData: data, name: 'trial', stdout: false })
  const { promise, resolve, reject } = Promise.withResolvers<T | { readonly error: PlainError }>()
  let timer: NodeJS.Timeout | undefined
  const watch = (seen: number, seenCalls: number) => {
    timer = setTimeout(() => {
      const [now, calls] = [Atomics.load(stage, STAGE), Atomics.load(stage, CALLS)]
      if (now !== seen || calls !== seenCalls || STAGES[now] === 'load') watch(now, calls)
      else reject(failedIn(STAGES[now]!, `did not return within ${limitMs / 1_000} s`))
    }, limitMs)
  }
  watch(0, 0)
  const release = closeOnSignals()
  worker.once('message', resolve)
  worker.once('error', (error: unknown) => reject(failedIn(STAGES[Atomics.load(stage, STAGE)]!, `crashed (${messageOf(error)})`)))
  worker.once('exit', () => reject(failedIn(STAGES[Atomics.load(stage, STAGE)]!, 'ended the program; leave out process.exit()')))
  try {
    const reply = await promise
    if ('error' in reply) throw restoredError(reply.error)
    return reply as T
  } finally {
    clearTimeout(timer)
    release()
    await worker.terminate()
  }
}

function failed(code: string, what: string, stage: Stage, how: string): GrapevineError {
  return new GrapevineError(code, 'local', `${what}: ${WHAT[stage]} ${how}.`, { stage })
}
