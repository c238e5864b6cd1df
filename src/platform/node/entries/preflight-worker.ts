/**
 * Entry point of the preflight thread, which imports the environment that the user named with --env and tries it out before a run starts. A
 * shared Int32 holds the current stage, so that the main thread can say where a hang or crash happened.
 */
import { workerData } from 'node:worker_threads'
import { closeInstances, watchCalls } from '../../../envs/life/instances.ts'
import { awaitThreads } from '../../../envs/life/threads.ts'
import { type Alone, surveyEnvironment, surveyRecorded } from '../../../envs/module/survey.ts'
import type { Options } from '../../../envs/options.ts'
import { loadBridgeAhead } from '../../../envs/python/life/bridge-thread.ts'
import { hasTemplate } from '../../../envs/python/life/template.ts'
import { newRunOptions } from '../../../envs/python/tasks/atari.ts'
import { type Description, inheritDescriptions } from '../../../envs/python/tasks/description.ts'
import { findEnvironment } from '../../../envs/registry.ts'
import { namedSource, sourceOf } from '../../../envs/source.ts'
import { awaitingIfNeeded, loadOwnModule } from '../modules/own-module.ts'
import { examine, tryOut } from '../modules/trying.ts'
import { CALLS, enter, REMOTE, type Stage, type SurveyJob } from '../threads/preflight-protocol.ts'
import { serveCalls } from '../threads/serve-calls.ts'

const stage: Int32Array = workerData
const enterStage = (name: Stage) => enter(stage, name)

/** Loads the environment and calls `use` with its id. `path` is the value of --env: a module, a Python environment, or an id. */
async function withEnvironment<T>(path: string, options: Options, use: (id: string) => T): Promise<T> {
  try {
    enterStage('import')
    const known = Atomics.load(stage, REMOTE) === 1 ? ({ isRemote: true } as const) : {}
    const id = namedSource(path) === null ? path : (await loadOwnModule(path, options, known)).id
    return await awaitingIfNeeded(() => {
      if (sourceOf(id).kind === 'module' && findEnvironment(id).isRemote) Atomics.store(stage, REMOTE, 1)
      return use(id)
    })
  } finally {
    // Close now, because an instance may hold a network port that the next instance needs.
    closeInstances()
    if (Atomics.load(stage, REMOTE) === 1) awaitThreads(() => undefined)
  }
}

/** The steps that `try` recorded. A later `survey` in this thread is always for the same environment and options, and reuses them. */
let recorded: { readonly id: string; readonly alone: Alone | undefined } | undefined

const calls = {
  /** The quick check before a run: whether the environment can be trained on. */
  async try(path: string, options: Options) {
    const { alone, ...found } = await withEnvironment(path, options, (id) => tryOut(id, { path, options, enter: enterStage }))
    recorded = { id: found.id, alone }
    return found
  },
  /** The full check, which lists every problem. It creates at most `instances` instances at once. */
  examine: (path: string, options: Options, instances?: number) =>
    withEnvironment(path, options, (id) => examine(id, { path, options: newRunOptions(id, options), enter: enterStage }, instances)),
  survey(path: string, options: Options, how: SurveyJob, descriptions: Readonly<Record<string, Description>>) {
    inheritDescriptions(descriptions)
    return withEnvironment(recorded?.id ?? path, options, (id) => {
      enterStage('check')
      const timed = { ...how, nowMs: () => performance.now() }
      return recorded?.alone ? surveyRecorded(id, options, timed, recorded.alone) : surveyEnvironment(id, options, timed)
    })
  },
}

export type PreflightCalls = typeof calls

// The survey (envs/module/survey.ts) of a Python environment opens one instance and then a pair. Each of the two needs its own bridge
// thread to Python, so start both threads now.
if (hasTemplate()) loadBridgeAhead(2)
watchCalls((call) => {
  Atomics.add(stage, CALLS, 1)
  if (call !== undefined) enterStage(call)
})
serveCalls(calls)
