import { declareSingle } from '../../envs/host/life/single.ts'
import { optionsHere } from '../../envs/identity/arguments/arguments.ts'
import { singleOf } from '../../learn/instance-limits.ts'
import type { PeerEvent } from '../../observe/events.ts'
import { obtainRun } from '../../peer/joining/obtain.ts'
import { keepRunFlags, runFlagsOf } from '../../peer/joining/stored-run.ts'
import type { PeerPorts } from '../../peer/run/run.ts'
import { timeTask } from '../../platform/node/threads/task-times.ts'
import { savePort } from '../../store/port.ts'
import { keepClosed } from '../control/closed-run.ts'
import { Demonstrations } from '../demonstrations.ts'
import { bestInitialWeights } from '../initial-policy.ts'
import { withArgumentsFile } from '../private-values.ts'
import { withRunEnvironment } from '../run-environment.ts'
import { latestEdit } from '../sample/edit-exchange.ts'
import { isSampled } from '../sample/environment.ts'
import { type Passed, passGate } from '../sample/gate.ts'
import { Neighbours } from '../sample/neighbours.ts'
import { withSharing } from '../surveyed.ts'
import { warnOfIdleSettings } from '../warnings/idle-settings.ts'
import { tellKeptSettings } from '../warnings/kept-settings.ts'
import { withSystemAdvice } from '../warnings/unreached.ts'
import { watchLearner } from '../warnings/watchers.ts'
import type { Place } from './place.ts'
import type { Plan } from './plan.ts'
import type { Starting } from './starting.ts'

export interface Entered extends Awaited<ReturnType<typeof obtainRun>> {
  /** The learner's threads, which also watch the environment's files and check the evaluation environment. */
  readonly workers: PeerPorts['workers']
  readonly demonstrations: Demonstrations
  /** The result of playing the run's sample, or null if this peer created the run. */
  readonly passed: Passed | null
}

/** Obtains the run, and stores with it what a later start must remember: accepted findings, the port, and who may join. */
export async function enterRun(starting: Starting, { files, evalEnv }: Plan, { ports, folder, indices }: Place): Promise<Entered> {
  const { settings, overrides, findings, life, signal, warn } = starting
  const { storage, network } = ports
  const demonstrations = new Demonstrations({ settings, ports, signal, warn })
  life.closers.push(() => files.look())
  const workers = evalEnv.checking(files.watching(ports.workers, folder))
  let passed: Passed | null = null
  const entering: PeerPorts = {
    ...ports,
    workers,
    withDemonstrations: demonstrations.forLearner,
    withSharing: (own, manifest) => withSharing(own, manifest, overrides.doing),
    async withEnvironment(own, manifest, id, stored) {
      await indices.enter(id, manifest)
      declareSingle(singleOf(manifest))
      const loaded = await withRunEnvironment(own, manifest.environment, stored)
      starting.settings = { ...starting.settings, modules: loaded.modules }
      return loaded
    },
    latestEdit: async (entered, own) =>
      isSampled(entered.manifest.environment.id)
        ? latestEdit(await Neighbours.of(entered, own, ports), entered.edit, signal)
        : entered.edit,
    async compare(entered, own) {
      passed = await passGate(entered, own, { ...overrides, ports, dataDir: folder, findings, signal })
      const { environment } = entered.manifest
      files.find(environment.id, optionsHere(environment, own.environmentOptions), own.modules)
      return passed?.edited?.edit
    },
  }
  const obtained = await obtainRun({
    settings,
    ports: entering,
    folder,
    readWeights: (path, warn) => bestInitialWeights(starting.settings, { path, warn, fetchHosts: overrides.fetchHosts }),
    timeTask,
    signal,
    warn,
  }).catch((error: unknown) => Promise.reject(withSystemAdvice(error)))
  const { run } = obtained
  await findings.enter(run, storage)
  if (settings.announce.length === 0) await savePort(storage, network.addresses())
  const closed = await keepClosed({ ...starting.settings, accept: findings.accepted }, storage, folder, run.id)
  if (obtained.isNew) await keepRunFlags(run, settings, storage)
  const runFlags = obtained.isNew ? undefined : await runFlagsOf(run.id, run.manifest, storage)
  starting.settings = withArgumentsFile({ ...closed, ...(runFlags && { runFlags }) }, run, folder)
  return { ...obtained, workers, demonstrations, passed }
}

/**
 * Enforces the run's allow-list, clones the demonstrations, and begins to watch the learner. Returns the event that reports the cloning, or
 * null if there was none.
 */
export async function prepareLearner(starting: Starting, place: Place, { run, isNew, demonstrations }: Entered): Promise<PeerEvent | null> {
  const { settings, overrides, life, signal, emit, warn } = starting
  await place.allowOnly(settings.allow)
  if (!run.manifest.program) await place.indices.settle(run.id, run.manifest)
  const cloned = await demonstrations.clone(run)
  signal.throwIfAborted()
  const watching = { settings, closers: life.closers, on: starting.on, emit, warn }
  warnOfIdleSettings(run, { isNew, implied: overrides.implied }, watching)
  if (!isNew) tellKeptSettings(run.manifest, watching)
  watchLearner(run, watching)
  run.learner.failed.catch((error: unknown) => starting.fail(error, 'failed'))
  return cloned
}
