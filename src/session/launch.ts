/**
 * The part that `start` and `join` share: it resolves flags and the settings file into settings, then runs a daemon or, with --dry-run,
 * prints them.
 */

import { setPriority } from 'node:os'
import type { DaemonOverrides } from '../daemon/contract.ts'
import { checkEvalEnv } from '../daemon/eval-env/fit.ts'
import { IndexClaim } from '../daemon/index-claim.ts'
import { withInitialPolicy } from '../daemon/initial-policy.ts'
import { withSurvey } from '../daemon/surveyed.ts'
import { namedSource } from '../envs/identity/source.ts'
import { endTemplate } from '../envs/python/life/template.ts'
import { hasLaunched } from '../launch/record.ts'
import { withOwnNetwork } from '../peer/joining/create.ts'
import { withTimes } from '../peer/joining/timed.ts'
import { availableCores } from '../platform/node/cores.ts'
import { defaultFolders } from '../platform/node/data-folder.ts'
import { untriedEnvironment } from '../platform/node/preflight/own-environment.ts'
import { endPreflight, tryNetwork } from '../platform/node/preflight/preflight.ts'
import { systemRandom } from '../platform/node/random.ts'
import { timeTask } from '../platform/node/threads/task-times.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import { earlyOptions, parsable } from '../settings/assignments.ts'
import { hasEarlyFault } from '../settings/early-faults.ts'
import { told } from '../settings/faults.ts'
import { type PeerSettings, resolveSettings } from '../settings/settings.ts'
import { systemClock } from '../util/system-clock.ts'
import { loadDaemon, prepareDaemon } from './ahead.ts'
import { DONE } from './exit.ts'
import type { PeerFlags } from './flags.ts'
import { type Given, readGiven, readNamedFiles } from './given.ts'
import type { Context } from './io.ts'
import { type Io, sshOptions } from './io.ts'
import { type Loaded, loadEnvironment } from './load-environment.ts'
import { programOf } from './program-words.ts'
import { type CreateDaemon, isWatched, type RunOptions, runDaemon } from './run-daemon.ts'

interface LaunchContext extends Context, Pick<DaemonOverrides, 'doing'> {
  /** Wraps the creation of the daemon, for a caller that checks the settings or listens to the daemon. */
  readonly around?: (create: CreateDaemon) => CreateDaemon
  /** Called after the rehearsal, before anything is written. It may refuse the run. */
  readonly rehearsed?: (settings: PeerSettings) => Promise<void>
  /** True if the caller itself chooses and exports the winner of a hyperparameter search (`--search`). */
  readonly concludes?: true
}

type Command = 'start' | 'join'

/** What is known of a command once its environment is loaded. */
interface Session {
  readonly command: Command
  readonly flags: PeerFlags
  readonly given: Given
  /** True if the command creates a run, unless it continues a stored one. */
  readonly creates: boolean
  readonly loaded: Loaded
}

export async function launch(command: Command, flags: PeerFlags, context: LaunchContext): Promise<number> {
  const checks = new IndexClaim()
  try {
    return await resolveAndRun(command, flags, checks, context)
  } finally {
    await Promise.all([endTemplate(), endPreflight()])
    await checks.release()
  }
}

/**
 * The settings of several commands `start`, each given by its flags, without any rehearsal. Each distinct environment is loaded once, and
 * `use` runs while the numbers of `{index}` are held for it. Throws the first command's mistakes, as `start` would.
 */
export async function withStartSettings<T>(
  all: readonly PeerFlags[],
  io: Io,
  use: (settings: PeerSettings, index: number) => Promise<T>,
): Promise<T[]> {
  const checks = new IndexClaim()
  const environments = new Map<string, Loaded>()
  const results: T[] = []
  try {
    for (const [index, flags] of all.entries()) {
      const given = await readGiven(flags, io)
      await refuseEarly({ command: 'start', flags, given, creates: true }, io)
      const key = JSON.stringify([given.merged.env, earlyOptions(parsable(given.sets), given.merged.env)])
      const loading = { creates: true, isDryRun: true, checks, io, doing: () => undefined }
      const loaded = environments.get(key) ?? (await loadEnvironment(given, loading))
      environments.set(key, loaded)
      results.push(await use(await resolve({ command: 'start', flags, given, creates: true, loaded }, io), index))
    }
    return results
  } finally {
    await Promise.all([endTemplate(), endPreflight()])
    await checks.release()
  }
}

/** `checks` holds the numbers of `{index}` for the instances that are created before the daemon starts. */
async function resolveAndRun(command: Command, flags: PeerFlags, checks: IndexClaim, context: LaunchContext): Promise<number> {
  const { io, doing = (sentence) => isWatched(flags, io) && io.err.write(`${sentence}\n`) } = context
  const given = await readGiven(flags, io)
  const creates = command === 'start' && (given.merged.resume ?? false) === false
  await refuseEarly({ command, flags, given, creates }, io)
  const loaded = await loadEnvironment(given, { creates, isDryRun: flags.dryRun, checks, io, doing })
  const session = { command, flags, given, creates, loaded }
  const resolved = await resolve(session, io)
  // Set the priority now, because threads inherit it when they start.
  if (resolved.nice !== null && !flags.dryRun) setPriority(resolved.nice)
  const surveyed = await rehearse(session, resolved, doing)
  await context.rehearsed?.(surveyed)
  const settings = await plan(session, surveyed)
  if (flags.dryRun) return printSettings(session, settings, io)
  await checks.release()
  return run(session, settings, context)
}

/** Throws the mistakes that show without the custom environment, so that no instance is created with only a part of the settings. */
async function refuseEarly(session: Omit<Session, 'loaded'>, io: Io): Promise<void> {
  const { merged, faults, file, onLine } = session.given
  const source = typeof merged.env === 'string' ? namedSource(merged.env) : null
  if (source === null || source.kind === 'program') return
  if (faults.length === 0 && !hasEarlyFault([file?.values, onLine])) return
  // A module that cannot be read is reported with the other mistakes.
  if (!source.inPython) await untriedEnvironment(merged.env).catch(told(faults, ['env']))
  await resolve(session, io)
}

/** Validates all that was given, and adds the defaults. Throws one error that lists every mistake. */
async function resolve(
  { command, flags, given, creates, loaded }: Omit<Session, 'loaded'> & Partial<Session>,
  io: Io,
): Promise<PeerSettings> {
  const { file, merged, faults } = given
  const { own, modules } = loaded ?? { own: null, modules: [] }
  const { onLine, networkModule, program } = await readNamedFiles(given)
  return resolveSettings({
    command,
    addresses: flags.words,
    // A custom module's id replaces its path. A peer that joins or resumes names the module only to make it available.
    flags: own === null ? onLine : { ...onLine, env: creates ? own.id : undefined },
    file: own !== null && file?.values instanceof Object ? { ...file, values: { ...file.values, env: undefined } } : file,
    typed: {
      ...flags.settings,
      config: flags.config ?? undefined,
      env: merged.env,
      network: merged.network,
      detach: flags.detach || undefined,
    },
    modules,
    networkModule,
    program,
    faults,
    isUnloaded: loaded === undefined,
    cores: availableCores(),
    variables: io.env,
    randomSeed: systemRandom.uint32(),
  })
}

/**
 * Rehearses the environment in another thread, and prepares the daemon meanwhile. That cannot distort the step time, which was measured
 * when the environment was loaded.
 */
async function rehearse(
  { flags, given, creates, loaded }: Session,
  settings: PeerSettings,
  doing: (sentence: string) => void,
): Promise<PeerSettings> {
  // For a JavaScript module the kernels are not compiled yet, because the module may compile WebAssembly too, which must not overlap with
  // compiling the kernels (see MAY_COMPILE).
  const load = ({ file }: OwnModule) => (namedSource(file)?.inPython ? prepareDaemon(creates ? settings : null) : loadDaemon())
  const [surveyed] = await Promise.all([
    withSurvey(settings, doing, !flags.dryRun && given.stored === null).finally(endPreflight),
    !flags.dryRun && loaded.own !== null && load(loaded.own.module),
  ])
  return surveyed
}

/** Completes a new run's settings with the policy of `--init-from`, a custom network and the measured times. */
async function plan({ flags, given, loaded }: Session, surveyed: PeerSettings): Promise<PeerSettings> {
  if (flags.dryRun || given.merged.hosts !== undefined) await checkEvalEnv(surveyed).catch(loaded.unlessBorrowed)
  const planned = await withOwnNetwork(await withInitialPolicy(surveyed), tryNetwork)
  // With --rendezvous, all machines run the same command, and one of them later becomes the run's creator. Only the creator times the
  // environment, so the timing waits until then.
  return planned.rendezvous === undefined || flags.dryRun ? withTimes(planned, timeTask) : planned
}

async function printSettings({ flags, given }: Session, settings: PeerSettings, io: Io): Promise<number> {
  const { dryRun, plannedMachine } = await import('./dry-run.ts')
  io.out.write(dryRun(settings, { flags: given.onLine, file: given.file }, flags.json, await plannedMachine(settings)))
  return DONE
}

/** Runs a daemon until it ends. With `--hosts` it runs a launcher, which wraps a daemon. */
async function run(
  { command, flags }: Session,
  settings: PeerSettings,
  { io, version, around, concludes }: LaunchContext,
): Promise<number> {
  const create = settings.hosts === undefined ? await loadDaemon() : await launcher(io)
  const claimed = settings.hosts === undefined ? await claimBesideHosts(settings, io) : null
  const shown = { ...flags, command, version, program: programOf(io), remoteProgram: programOf(io, true), concludes, ...claimed }
  return runDaemon(around?.(create) ?? create, settings, shown, io, systemClock).finally(claimed?.folder?.release)
}

/**
 * Locks the data folder and fetches its hosts' results, for a command without --hosts whose data folder or --init-from folder once launched
 * peers on hosts. The data folder counts as in use while those peers still train. Returns null if no such folder is involved, and with
 * --rendezvous.
 */
async function claimBesideHosts(settings: PeerSettings, io: Io): Promise<Pick<RunOptions, 'folder' | 'warnings'> | null> {
  const { dataDir, initFrom, rendezvous } = settings
  if (rendezvous !== undefined || ![dataDir ?? (await defaultFolders()), initFrom ?? []].flat().some(hasLaunched)) return null
  const [{ claimFolder, fetchSources }, { Ssh }] = await Promise.all([import('../launch/claim.ts'), import('../launch/ssh.ts')])
  const ssh = new Ssh(sshOptions(io))
  const { signal } = new AbortController()
  const { path, held } = await claimFolder(settings, ssh, signal, (_, message) => io.err.write(`grapevine: ${message}\n`))
  return { folder: held!, warnings: await fetchSources(settings, path, ssh, signal) }
}

async function launcher(io: Io): Promise<CreateDaemon> {
  const { Launcher } = await import('../launch/launcher.ts')
  return (settings, overrides) => new Launcher(settings, overrides, sshOptions(io))
}
