/**
 * Loads custom environments: a module file or a Python environment that the local user named, never code that another peer named. An
 * environment's version is a digest of its files, so only peers with identical files train together.
 */

import { realpathSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { StatedEnvironment } from '../../ports/files.ts'
import type { OwnModule } from '../../ports/learner-settings.ts'
import { isOtherForm } from '../../util/class-and-file.ts'
import { within } from '../../util/deadline.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import { onThrown } from '../../util/thrown.ts'
import { withRole } from '../contract/options/indexed.ts'
import type { Options } from '../contract/options/options.ts'
import { hasRanges } from '../contract/options/ranges.ts'
import { asProgram } from '../host/life/instances.ts'
import { CLOSE_TIMEOUT_MS } from '../host/life/limits.ts'
import { noteStack } from '../host/notes.ts'
import type { HostedSpec } from '../host/spec.ts'
import { threadChannels } from '../host/threads/channels.ts'
import { fileDigest } from '../identity/files/digest.ts'
import { rawVersions } from '../identity/files/upgrade-digests.ts'
import { moduleVersion } from '../identity/module-version.ts'
import { nameTask } from '../identity/python-names.ts'
import { lentName, namedSource, sourceOf } from '../identity/source.ts'
import { returnsPromises } from '../javascript/adapting/promises.ts'
import { assumeTask, chooseTask } from '../python/tasks/choose.ts'
import { followingAttributes, portable } from './attributes.ts'
import { type Glance, glanceAt, standingIn } from './glance.ts'
import { watchingDraws } from './import-draws.ts'
import { localOrigin } from './origin.ts'
import { keepPrintsApart } from './prints.ts'
import { readAgentFile, registerAgent } from './program/task.ts'
import { guardFiles } from './records/guard.ts'
import { type Exported, moduleParts, registerModule } from './register.ts'
import { remoteModule } from './remote/instance.ts'
import { plain } from './remote/plain.ts'
import { importFault, importOwn } from './sources.ts'
import { usedFilesOf, watchUsedFiles } from './used-files.ts'

interface Found extends Pick<OwnModule, 'masked' | 'players' | 'goals' | 'isRemote'> {
  readonly glance?: Glance | undefined
  readonly run?: StatedEnvironment | undefined
}

interface Loaded {
  readonly id: string
  readonly module: OwnModule
}

/** The modules that `loadOwnModule` has imported in this thread, each with a function that loads the module again. */
const localLoads = new Map<string, { readonly file: string; again(): Promise<unknown> }>()
/** The files of the modules that turned out to be asynchronous. Their instances live in another thread (remote/protocol.ts). */
const remoteFiles = new Set<string>()

/**
 * Reads, imports and registers the module, and returns its environment's id. Throws `environment_module` with the reason, or for a Python
 * environment whatever `chooseTask` throws. `options` are needed because a Python environment may not be creatable without them. `found`
 * holds what an earlier check of the environment found, and the `run` that it is loaded for. A class and its file both get that run's id.
 */
export async function loadOwnModule(
  path: string,
  options: Readonly<Record<string, unknown>> = {},
  found: Found = {},
  idSuffix?: string,
): Promise<Loaded> {
  if (namedSource(path)?.kind === 'program') return readAgentFile(path)
  const { run, ...checked } = found
  if (namedSource(path)?.inPython) return taskInRun(chooseTask(path, options, idSuffix), run)
  const own = await loadModule(path, checked, idSuffix)
  return standsFor(own, run) ? loadModule(path, checked, idSuffix, run.id) : own
}

/** Whether a loaded environment needs the id of `run`, whose environment is its class or its file. */
function standsFor({ id }: Loaded, run: StatedEnvironment | undefined): run is StatedEnvironment {
  if (run === undefined || run.id === id || sourceOf(run.id).inPython !== sourceOf(id).inPython) return false
  return isOtherForm(run, { id, ...localOrigin(id) })
}

function taskInRun(own: Loaded, run: StatedEnvironment | undefined): Loaded {
  if (!standsFor(own, run)) return own
  const module = { ...own.module, idInRun: run.id }
  return { id: nameTask(module), module }
}

async function loadModule(path: string, found: Omit<Found, 'run'>, idSuffix?: string, idInRun?: string): Promise<Loaded> {
  const file = lentName(path) === null ? resolve(path) : path
  const { glance, ...tried } = found
  const isRemote = tried.isRemote === true || glance?.isAsync === true || lentName(path) !== null || remoteFiles.has(file)
  const own = lentName(path) === null ? digestOf(path, file) : ''
  const { exported, files, version: stated, loadedVersion, origin } = await exportsOf(file, isRemote)
  const others = files.slice(1)
  const nameOf = (other: string) => relative(dirname(realpathSync(file)), other).replaceAll('\\', '/')
  const digests = others.map((other) => `${nameOf(other)} ${digestOf(path, other)}`)
  const version = stated ?? moduleVersion(own, digests)
  const module: OwnModule = {
    file,
    version,
    ...tried,
    ...(isRemote && { isRemote }),
    ...(idSuffix && { idSuffix }),
    ...(idInRun && { idInRun }),
  }
  const sources = { used: usedFilesOf(file, isRemote, glance), rawVersions: () => rawVersions(file, others) }
  if (!isRemote) localLoads.set(file + idSuffix, { file, again: () => loadModule(file, found, idSuffix, idInRun) })
  const known = { loadedVersion, origin, glimpse: glance?.glimpse, ...(files.length > 0 && { files: sources }), ...knownOf(module) }
  const parts = glance ? { ...exported, make: standingIn(moduleParts(file, exported).make, glance) } : exported
  return { id: registerModule(lentName(file) ?? file, withId(parts, module), version, tried.masked, known, idSuffix), module }
}

/**
 * Takes a glance (glance.ts) at the module `path`, which this thread must not have imported yet. Resolves with undefined if one instance
 * cannot stand for those of training, or if it fails. The check then creates its own instances, and says what is wrong.
 */
export async function glanceAtModule(path: string, options: Options): Promise<Glance | undefined> {
  if (namedSource(path)?.kind !== 'module' || hasRanges(options)) return undefined
  const isLent = lentName(path) !== null
  const file = isLent ? path : resolve(path)
  const usedFiles = isLent ? undefined : watchUsedFiles(file)
  try {
    const { make, makeVector } = moduleParts(file, (await exportsOf(file, isLent)).exported)
    if (makeVector !== undefined) return undefined
    const glance = await glanceAt(file, make, options)
    // The spaces go to another thread, which gets only plain data.
    return isDeepStrictEqual(plain(glance.members), glance.members) ? { ...glance, files: usedFiles?.() } : undefined
  } catch {
    return undefined
  }
}

/**
 * Registers the module in which a saved policy is played, and returns its environment's id. A file gets no instance here, because the
 * policy may still add its own options to `typed`.
 */
export async function loadPlayedModule(path: string, typed: Readonly<Record<string, unknown>>, idSuffix?: string): Promise<string> {
  return (namedSource(path)?.kind === 'python-file' ? assumeTask(path, idSuffix) : await loadOwnModule(path, typed, {}, idSuffix)).id
}

/** Names the module `path` without running any of its code. Throws `environment_module` if its file cannot be read. */
export function untriedModule(path: string, run?: StatedEnvironment): OwnModule {
  if (namedSource(path)?.inPython) return { ...taskInRun(assumeTask(path), run).module, untried: path }
  const file = lentName(path) === null ? resolve(path) : path
  return { file, version: moduleVersion(lentName(path) === null ? digestOf(path, file) : '', []), untried: path }
}

/** Imports and registers, in this thread, a module that `loadOwnModule` has already read. */
export async function registerOwnModule(module: OwnModule): Promise<string> {
  const { file, version, masked, isRemote = false } = module
  if (namedSource(file)?.inPython) return nameTask(module)
  if (namedSource(file)?.kind === 'program') return registerAgent({ file, version, ...(masked === undefined ? {} : { masked }) })
  return registerModule(file, withId((await exportsOf(file, isRemote)).exported, module), version, masked, knownOf(module), module.idSuffix)
}

function withId(exported: Exported, { idInRun }: OwnModule): Exported {
  return idInRun === undefined ? exported : { ...exported, id: idInRun }
}

/**
 * Runs `work`, which uses modules that `loadOwnModule` has loaded in this thread. If one of those modules turns out to return promises,
 * they are all loaded again with their instances in another thread (remote/protocol.ts), and `work` runs again.
 */
export async function awaitingIfNeeded<T>(work: () => T | Promise<T>): Promise<T> {
  if (localLoads.size === 0) return work()
  const outcome = await returnsPromises(work)
  if ('value' in outcome) return outcome.value
  // An instance that is still starting or closing may hold a port that the next instance needs.
  await within(systemClock, CLOSE_TIMEOUT_MS, Promise.all(outcome.left))
  const loads = [...localLoads.values()]
  localLoads.clear()
  for (const { file } of loads) remoteFiles.add(file)
  for (const { again } of loads) await again()
  return work()
}

/** The fields of the environment's spec that follow from `module`, and so need no instance to find out. */
function knownOf(module: OwnModule): Pick<HostedSpec, 'inThreads' | 'players' | 'goals' | 'isRemote'> {
  return {
    ...(lentName(module.file) === null && {
      inThreads: (job) => threadChannels(module, { ...job, options: portable(withRole(job.options)) }),
    }),
    ...(module.masked === undefined ? {} : { players: module.players ?? 1, goals: module.goals }),
    ...(module.isRemote && { isRemote: true }),
  }
}

async function exportsOf(file: string, isRemote: boolean): Promise<ReturnType<typeof remoteModule>> {
  onThrown(noteStack)
  if (isRemote) return remoteModule(file)
  const { exported, files } = await watchingDraws(file, () => importedModule(file))
  const parts = moduleParts(file, exported)
  return { exported: { ...parts, make: followingAttributes(parts.make) }, files }
}

/** Imports the module in this thread. Throws `environment_module`. */
export async function importedModule(file: string): ReturnType<typeof importOwn> {
  keepPrintsApart()
  guardFiles()
  return asProgram(file, () => importOwn(file)).catch((error: unknown) => {
    noteStack(error)
    throw moduleError(file, importFault(error))
  })
}

function digestOf(path: string, file: string): string {
  try {
    return fileDigest(file)
  } catch (error) {
    throw moduleError(path, `it cannot be read (${messageOf(error)}).`)
  }
}

function moduleError(file: string, what: string): GrapevineError {
  return new GrapevineError('environment_module', 'local', `The module ${file} cannot serve as an environment: ${what}`, { file })
}
