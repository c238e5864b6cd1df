/**
 * The part that `start` and `join` share: it resolves flags and the settings file into settings, then runs a daemon or, with --dry-run,
 * prints them.
 */

import { setPriority } from 'node:os'
import type { DaemonOverrides } from '../daemon/contract.ts'
import { checkEvalEnv } from '../daemon/eval-env/fit.ts'
import { IndexClaim } from '../daemon/index-claim.ts'
import { withInitialPolicy } from '../daemon/initial-policy.ts'
import { earlyNumbered } from '../daemon/peer-indices.ts'
import { continuedOptions, storedEnvironment } from '../daemon/run-environment.ts'
import { withSurvey } from '../daemon/surveyed.ts'
import { rankKernels } from '../engines/wasm/builds.ts'
import { mayProbe } from '../envs/grants.ts'
import { declareSingle } from '../envs/life/single.ts'
import { keepCopiesIn } from '../envs/python/file-copies.ts'
import { endTemplate, startTemplate } from '../envs/python/life/template.ts'
import { needsTyping } from '../envs/python/tasks/arguments.ts'
import { isKnownTask } from '../envs/python/tasks/choose.ts'
import { timeDescribedTasks } from '../envs/python/tasks/description.ts'
import { namedSource } from '../envs/source.ts'
import { withoutTrials } from '../envs/trials/option.ts'
import { withHostsFiles } from '../launch/hosts-file.ts'
import { hasLaunched } from '../launch/record.ts'
import { withOwnNetwork } from '../peer/joining/create.ts'
import { withTimes } from '../peer/joining/timed.ts'
import { systemClock } from '../platform/node/clock.ts'
import { availableCores } from '../platform/node/cores.ts'
import { defaultFolders } from '../platform/node/data-folder.ts'
import { allowKernels, raiseAhead } from '../platform/node/learner/watched-thread.ts'
import { ownEnvironment, untriedEnvironment } from '../platform/node/modules/own-environment.ts'
import { readNetworkModule } from '../platform/node/modules/own-network.ts'
import { systemRandom } from '../platform/node/random.ts'
import { bringBack } from '../platform/node/rescue.ts'
import { endPreflight, loadRehearsalAhead, tryNetwork } from '../platform/node/threads/preflight.ts'
import { LOADING, slowPlays } from '../platform/node/threads/stage.ts'
import { timeTask } from '../platform/node/threads/task-times.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import type { ProgramOffer } from '../ports/program.ts'
import { earlyAssignments, earlyOptions, givesOneInstance, withAssigned, withSetParsed } from '../settings/assignments.ts'
import { told } from '../settings/faults.ts'
import { type PeerSettings, resolveSettings } from '../settings/settings.ts'
import { GrapevineError } from '../util/errors.ts'
import { parsedJson } from '../util/json.ts'
import type { ConfigFile } from './config-file.ts'
import { DONE } from './exit.ts'
import type { PeerFlags } from './flags.ts'
import type { Context } from './io.ts'
import { type Io, sshOptions } from './io.ts'
import { type GraphNote, graphNote, withPartnerGraph } from './partner-graph.ts'
import { programOf } from './program-words.ts'
import { type CreateDaemon, isWatched, type RunOptions, runDaemon } from './run-daemon.ts'

const DETACH_NEEDS_HOSTS =
  '--detach leaves the training to the peers of --hosts, and none is named; for this machine add --hosts localhost.'

interface LaunchContext extends Context, Pick<DaemonOverrides, 'doing'> {
  /** Wraps the creation of the daemon, for a caller that checks the settings or listens to the daemon. */
  readonly around?: (create: CreateDaemon) => CreateDaemon
  /** Called after the rehearsal, before anything is written. It may refuse the run. */
  readonly rehearsed?: (settings: PeerSettings) => Promise<void>
  /** True if the caller itself chooses and exports the winner of a hyperparameter search (`--search`). */
  readonly concludes?: true
}

export async function launch(command: 'start' | 'join', flags: PeerFlags, context: LaunchContext): Promise<number> {
  const checks = new IndexClaim()
  try {
    return await resolveAndRun(command, flags, checks, context)
  } finally {
    await Promise.all([endTemplate(), endPreflight()])
    await checks.release()
  }
}

/** `checks` holds the numbers of `{index}` for the instances that are created before the daemon starts. */
async function resolveAndRun(
  command: 'start' | 'join',
  flags: PeerFlags,
  checks: IndexClaim,
  { io, version, around, rehearsed, concludes, doing = (sentence) => isWatched(flags, io) && io.err.write(`${sentence}\n`) }: LaunchContext,
): Promise<number> {
  const faults = [...flags.faults]
  const note = graphNote(io, flags)
  const typed = withSetParsed(flags.settings)
  const file = await readConfig(flags.config, { ...typed, registeredId: flags.registeredId }, note).catch(
    told(faults, ['env', 'algo'], typed),
  )
  const inFile: PeerFlags['settings'] = Object(file?.values)
  const hasHosts = (typed.hosts ?? inFile.hosts) !== undefined
  if (flags.detach && !hasHosts) faults.push({ code: 'usage', message: DETACH_NEEDS_HOSTS })
  // With --detach, this process starts peers on --hosts and then exits, so it only observes. If it trained, it could reach the goal of
  // --until and stop those peers before it detaches.
  const asked: typeof typed = flags.detach && hasHosts ? { ...typed, observe: true } : typed
  const env = asked.env ?? inFile.env
  const dataDir = [asked['data-dir'], asked.resume, inFile['data-dir']].find((value) => typeof value === 'string')
  if (dataDir !== undefined && !flags.dryRun) await bringBack(dataDir)
  const isContinued = (asked.continue ?? inFile.continue) === true && typeof env === 'string' && namedSource(env) !== null
  const stored = isContinued && dataDir !== undefined ? await storedEnvironment(dataDir) : null
  const onLine = stored === null ? asked : withAssigned(asked, continuedOptions(String(env), stored.environment, [inFile.set, asked.set]))
  const options = earlyOptions([inFile.set, onLine.set], env)
  if (typeof env === 'string' && namedSource(env) !== null) doing('Loading and checking the environment.')
  const ofLauncher = onLine['run-single'] ?? inFile['run-single']
  if (typeof ofLauncher === 'string') declareSingle(Object(parsedJson(ofLauncher)))
  else declareSingle(stored?.single ?? (givesOneInstance([inFile.set, onLine.set]) ? {} : null))
  timeDescribedTasks()
  if (dataDir !== undefined) keepCopiesIn(dataDir)
  const creates = command === 'start' && (onLine.resume ?? inFile.resume ?? false) === false
  if (typeof env === 'string' && namedSource(env)?.inPython) {
    startTemplate(options.python, (onLine['eval-env'] ?? inFile['eval-env']) === undefined ? env : undefined)
    if (creates && mayProbe()) loadRehearsalAhead(env)
    // The daemon's modules load while the Python process from which the workers are forked (the template) imports its packages.
    if (!flags.dryRun) await prepare(null)
  }
  // A peer that joins or resumes does not know the run's options yet. Only a host's check is told them by its launcher.
  const json = onLine['run-options'] ?? inFile['run-options']
  const ofRun = typeof json === 'string' ? withoutTrials({ ...Object(parsedJson(json)), ...options }) : null
  await checks.forChecks(earlyNumbered({ ...inFile, ...onLine }, [inFile.set, onLine.set], ofRun ?? options, io.env, stored?.id))
  const loading =
    creates || ofRun !== null ? ownEnvironment(env, ofRun ?? options, creates, { rehearses: creates }) : untriedEnvironment(env)
  // If a host's numbers are in use, its check borrows others, for which there may be no simulator or file. Its peer then makes the check.
  const unlessBorrowed = (error: unknown) => {
    if (ofRun === null || checks.first === 0 || !(error instanceof GrapevineError && error.code === 'environment_module')) throw error
    return untriedEnvironment(env)
  }
  const progress = slowPlays(String(env), doing)
  progress.doing(LOADING)
  const own = await loading
    .catch(unlessBorrowed)
    .catch(told(faults, ['env']))
    .finally(progress.end)
  const network = onLine.network ?? inFile.network
  const networkModule = await readNetwork(network).catch(told(faults, ['network']))
  const program = await readProgram(onLine.program).catch(told(faults, ['program']))
  const withGraph = (await withPartnerGraph(onLine, note).catch(told(faults, ['partner']))) ?? onLine
  const given = (await withHostsFiles(withGraph).catch(told(faults, ['hosts']))) ?? withGraph
  const resolved = resolveSettings({
    command,
    addresses: flags.words,
    // A custom module's id replaces its path. A peer that joins or resumes names the module only to make it available.
    flags: own === null ? given : { ...given, env: creates ? own.id : undefined },
    typed: { ...flags.settings, config: flags.config ?? undefined, env, network, detach: flags.detach || undefined },
    file: own !== null && file?.values === inFile ? { ...file, values: { ...inFile, env: undefined } } : file,
    // A plain Gymnasium id is not listed as a custom module, because other peers can create that environment from its id alone.
    modules: own === null || (creates && isKnownTask(own.module) && !needsTyping(options)) ? [] : [own.module],
    networkModule,
    program,
    faults,
    cores: availableCores(),
    variables: io.env,
    randomSeed: systemRandom.uint32(),
  })
  // Set the priority now, because threads inherit it when they start.
  if (resolved.nice !== null && !flags.dryRun) setPriority(resolved.nice)
  // `withSurvey` tries the environment in another thread, so this thread prepares the daemon meanwhile. That cannot distort the step time,
  // which was measured when the environment was loaded. For a JavaScript module the kernels are not compiled yet, because the module may
  // compile WebAssembly too, which must not overlap with compiling the kernels (see MAY_COMPILE).
  const load = ({ file }: OwnModule) => (namedSource(file)?.inPython ? prepare(creates ? resolved : null) : loadDaemon())
  const [surveyed] = await Promise.all([
    withSurvey(resolved, doing, !flags.dryRun && stored === null).finally(endPreflight),
    !flags.dryRun && own !== null && load(own.module),
  ])
  await rehearsed?.(surveyed)
  if (flags.dryRun || hasHosts) await checkEvalEnv(surveyed).catch(unlessBorrowed)
  const planned = await withOwnNetwork(await withInitialPolicy(surveyed), tryNetwork)
  // With --rendezvous, all machines run the same command, and one of them later becomes the run's creator. Only the creator times the
  // environment, so the timing waits until then.
  const settings = planned.rendezvous === undefined || flags.dryRun ? await withTimes(planned, timeTask) : planned
  if (flags.dryRun) {
    const { dryRun, plannedMachine } = await import('./dry-run.ts')
    io.out.write(dryRun(settings, { flags: onLine, file }, flags.json, await plannedMachine(settings)))
    return DONE
  }
  await checks.release()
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

/** Loads what every daemon needs. With the `settings` of a new run in Python, this also starts the threads of that run's learner. */
async function prepare(settings: PeerSettings | null): Promise<void> {
  await loadDaemon()
  rankKernels()
  if (settings === null || settings.modules.length === 0) return
  raiseAhead()
  await (await import('./shards-ahead.ts')).raiseShardsAhead(settings)
}

/** Imports the daemon on demand, because libp2p takes longer to load than everything else here. */
async function loadDaemon(): Promise<CreateDaemon> {
  const { createPeer } = await import('../daemon/daemon.ts')
  allowKernels()
  return createPeer
}

async function launcher(io: Io): Promise<CreateDaemon> {
  const { Launcher } = await import('../launch/launcher.ts')
  return (settings, overrides) => new Launcher(settings, overrides, sshOptions(io))
}

/** Reads the settings file, if there is one. The YAML parser is imported on demand, because most daemons start without such a file. */
async function readConfig(path: string | null, flags: PeerFlags['settings'], note: GraphNote): Promise<ConfigFile | null> {
  if (path === null) return null
  const file = await (await import('./config-file.ts')).readConfigFile(path, earlyAssignments([flags.set]), note, flags)
  return { ...file, values: withSetParsed(await withHostsFiles(file.values)) }
}

/** Reads the module of `--network`. A value that is not a string is ignored here, because the settings schema reports it. */
async function readNetwork(path: unknown): Promise<OwnModule | null> {
  return typeof path === 'string' && path !== '' ? readNetworkModule(path) : null
}

async function readProgram(path: unknown): Promise<ProgramOffer | null> {
  if (typeof path !== 'string') return null
  return (await import('../platform/node/program/offer.ts')).readProgramOffer(path)
}
