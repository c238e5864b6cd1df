/** The client that imports the environment that the user named with --env, and tries it out before a run starts. */

import type { Options } from '../../../envs/contract/options/options.ts'
import { mayProbe } from '../../../envs/host/grants.ts'
import { closeInstances } from '../../../envs/host/life/instances.ts'
import { namedSource, sourceOf } from '../../../envs/identity/source.ts'
import type { Glance } from '../../../envs/loading/glance.ts'
import { awaitingIfNeeded, glanceAtModule, loadOwnModule } from '../../../envs/loading/own-module.ts'
import { keepPythonProcess, loadBridgeAhead } from '../../../envs/python/life/bridge-thread.ts'
import { hasTemplate } from '../../../envs/python/life/template.ts'
import { chooseTask } from '../../../envs/python/tasks/choose.ts'
import { inheritDescriptions, knownDescriptions, timeDescribedTasks } from '../../../envs/python/tasks/description.ts'
import type { Description } from '../../../envs/python/tasks/form.ts'
import { findEnvironment } from '../../../envs/registry.ts'
import { type Alone, type Depth, playAgain, playAlone, playDelay, type Replay } from '../../../envs/rehearsal/plays.ts'
import { playOnce, type SampleJob } from '../../../envs/rehearsal/sample/play-once.ts'
import { controlChance } from '../../../envs/rehearsal/seeded-chance.ts'
import type { Preflight } from '../preflight/result.ts'
import { examine, type Tried, tryOut } from '../preflight/trying.ts'
import { enter, REMOTE, type Stage } from './progress.ts'

let stage: Int32Array
const nowMs = () => performance.now()
const player = { nowMs, chance: controlChance() }
const enterStage = (name: Stage) => enter(stage, name)

/** Loads the environment and calls `use` with its id. `path` is the value of --env: a module, a Python environment, or an id. */
async function withEnvironment<T>(path: string, options: Options, use: (id: string) => T, glance?: Glance): Promise<T> {
  try {
    enterStage('import')
    const known = Atomics.load(stage, REMOTE) === 1 ? ({ isRemote: true } as const) : {}
    const id = namedSource(path) === null ? path : (await loadOwnModule(path, options, { ...known, glance })).id
    return await awaitingIfNeeded(() => {
      if (sourceOf(id).kind === 'module' && findEnvironment(id).isRemote) Atomics.store(stage, REMOTE, 1)
      return use(id)
    })
  } finally {
    // Close now, because an instance may hold a network port that the next instance needs.
    // That would also end the thread of an asynchronous module, which the next play needs, and whose instances each play closes itself.
    if (Atomics.load(stage, REMOTE) === 0) closeInstances()
  }
}

/** The id of the environment that this thread has loaded. A thread serves one environment with one set of options. */
let loaded: string | undefined
/** The steps that `try` recorded, which stand for the rehearsal's first play. */
let recorded: Tried['alone']

type Descriptions = Readonly<Record<string, Description>>

/** Calls `play` with the environment's id. Python's `descriptions` spare this thread a process of its own for them. */
function played<T>(path: string, options: Options, descriptions: Descriptions, play: (id: string) => T): Promise<T> {
  inheritDescriptions({ ...knownDescriptions(), ...descriptions })
  return withEnvironment(loaded ?? path, options, (id) => {
    if (!sourceOf(id).inPython) loaded = id
    enterStage('check')
    return play(id)
  })
}

const CALLS = {
  /** Loads a Python environment, and times a few of its steps. */
  describe(path: string, options: Options): Descriptions {
    enterStage('check')
    timeDescribedTasks()
    chooseTask(path, options)
    timeDescribedTasks(false)
    return knownDescriptions()
  },
  /** The quick check before a run: whether the environment can be trained on. */
  async try(path: string, options: Options): Promise<Preflight> {
    const tried = (glance?: Glance) =>
      withEnvironment(path, options, (id) => tryOut(id, { ...player, path, options, enter: enterStage }), glance)
    enterStage('import')
    const glance = mayProbe() ? undefined : await glanceAtModule(path, options)
    const ofStandIns = glance && (await tried(glance))
    if (glance && ofStandIns?.problems.length === 0)
      return { ...ofStandIns, glance: { ...glance, answers: undefined, glimpse: ofStandIns.glimpse } }
    const { alone, ...found } = await tried()
    ;[loaded, recorded] = [found.id, alone]
    return found
  },
  alone: (path: string, options: Options, descriptions: Descriptions, depth: Depth) =>
    played(path, options, descriptions, (id) => recorded?.(depth) ?? playAlone(id, options, depth, player)),
  replay: (path: string, options: Options, descriptions: Descriptions, alone: Alone, replay: Replay) =>
    played(path, options, descriptions, (id) => playAgain(id, options, alone, replay, player)),
  delay: (path: string, options: Options, descriptions: Descriptions, added: Options) =>
    played(path, options, descriptions, (id) => playDelay(id, { ...options, ...added }, player)),
  /** The rest of the full check, which lists every problem. It creates at most `instances` instances at once. */
  examine: (path: string, options: Options, descriptions: Descriptions, instances: number) =>
    played(path, options, descriptions, (id) => examine(id, { nowMs, path, options, enter: enterStage }, instances)),
  /** Plays new episodes for a sample, or those of `job.sample` again. `job.options` are added to the thread's own. */
  sample: (path: string, options: Options, descriptions: Descriptions, job: Omit<SampleJob, 'id' | 'use'>) =>
    played(path, options, descriptions, (id) =>
      playOnce({ ...job, id, options: { ...options, ...job.options }, use: { role: 'check' } }, player),
    ),
}

export function calls(progress: Int32Array): typeof CALLS {
  stage = progress
  // A Python environment may take seconds to import, so all plays of this thread use one process. Its bridge thread is started now.
  keepPythonProcess()
  if (hasTemplate()) loadBridgeAhead()
  return CALLS
}
