/**
 * What a launched peer gets: the environment's files and its settings. The files keep their positions relative to each other and to the
 * working directory, so relative paths work on every host. Throws `usage` for a custom environment whose file was not named.
 */

import { realpathSync } from 'node:fs'
import { dirname, isAbsolute, relative, resolve, sep } from 'node:path'
import { listFiles } from '../envs/files/listing.ts'
import { withOffset } from '../envs/indexed.ts'
import { defaultPython } from '../envs/python/command.ts'
import { optionsHere, withFileArguments } from '../envs/python/tasks/arguments.ts'
import { isOwnTask } from '../envs/python/tasks/names.ts'
import { findEnvironment } from '../envs/registry.ts'
import { namedSource, sourceOf } from '../envs/source.ts'
import { changedByMoreEnvironments } from '../learn/machine/run-sizes.ts'
import { modulesOf } from '../platform/node/modules/sources.ts'
import { folderStorage } from '../platform/node/storage.ts'
import { FLAGS } from '../settings/flag-table.ts'
import { hasRemote } from '../settings/machines/hosts.ts'
import { environmentSet, localOf } from '../settings/printed.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { loadCheckpoint } from '../store/checkpoints.ts'
import { isLoopback } from '../util/addresses/address.ts'
import { caller, flag } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { decodeManifest, requireOwn } from '../wire/manifest.ts'
import type { Layout } from './host/host.ts'
import { INDEX_STRIDE } from './limits.ts'
import { ownPython } from './setup/own-python.ts'
import { type Requirements, readRequirements } from './setup/requirements.ts'
import { type Versions, versionsIn } from './setup/versions.ts'
import { commonFolder, type SourceFile, slashed } from './tree.ts'

type Options = Readonly<Record<string, unknown>>

export interface Task {
  /** The files to copy: their paths on this machine, by their names in the copy. */
  readonly paths: ReadonlyMap<string, string>
  readonly layout: Layout
  /** Whether hosts must check the environment first, because they may lack something that it needs. */
  readonly needsCheck: boolean
  /** The launcher's interpreter. A host without it uses its default. */
  readonly python: string | null
  /** True if the user did not name `python`. A host then also falls back to its default interpreter if the check fails. */
  readonly isPythonGuessed: boolean
  /** The installed Python modules that the environment imports, and their versions here. Null if it does not use Python. */
  readonly packages: { readonly modules: readonly string[]; readonly versions: Promise<Versions> } | null
  readonly requirements: Requirements | null
  /**
   * Set if the peers run the user's script: Python's arguments, the files of Grapevine's Python package, and the rank of each host's first
   * peer.
   */
  readonly script?: { readonly words: readonly string[]; readonly client: readonly SourceFile[]; firstRank(host: string): number }
  /** The settings of a peer. `number` is its index on its machine, from 0. `isCopy` is true if it runs on copies of the files. */
  flags(number: number, python: string | undefined, isCopy: boolean): Options
}

/** `folder` is the data folder, which may hold a run to resume. */
export async function taskOf(settings: PeerSettings, folder: string): Promise<Task> {
  const { id, options, excluded, isOwn } = await environmentOf(settings, folder)
  const [module] = settings.modules
  const { inPython, joinFlag } = sourceOf(id)
  if (module === undefined && (isOwn || joinFlag === '--env')) {
    const message = `${flag('hosts')} copies the environment's files, and no file is named for ${id}; name its module with ${flag('env')}.`
    throw new GrapevineError('usage', 'local', message)
  }
  const listing = listFiles(findEnvironment(id, options), options, settings, excluded)
  const cwd = process.cwd()
  const fromCwd = (path: string) => slashed(isAbsolute(relative(cwd, path)) ? path : `.${sep}${relative(cwd, path)}`)
  /**
   * Maps each file's position in the copy to its real path. The two differ for a Python module that is imported from outside the
   * environment's folder.
   */
  const places = new Map([...(listing?.paths ?? [])].map(([name, path]) => [resolve(listing!.folder, name), path]))
  const passed = inPython
    ? withFileArguments(options, (path) => {
        places.set(resolve(path), resolve(path))
        return isAbsolute(path) ? fromCwd(path) : slashed(path)
      })
    : options
  const network = settings.networkModule === null ? null : realpathSync(settings.networkModule.file)
  for (const path of network === null ? [] : modulesOf(network)) places.set(path, path)

  const byId = module === undefined || namedSource(module.file)?.kind === 'python-id'
  const root = commonFolder([cwd, listing?.folder ?? cwd, ...[...places.keys()].map((place) => dirname(place))])
  const apart = [...places.keys()].find((place) => isAbsolute(relative(root, place)))
  if (apart !== undefined && hasRemote(settings.hosts)) {
    const message = `${flag('hosts')} copies files with their places relative to ${cwd}, and ${apart} is on another drive; start from a folder on its drive, and keep all files of the environment there.`
    throw new GrapevineError('usage', 'local', message)
  }
  const nameOf = (path: string) => slashed(relative(root, path))
  const local = localOf({ ...settings, environmentOptions: {} }, false)
  // A peer may run more environments than the run's manifest says, unless the user fixed their number. Peers infer that from a number that
  // differs from the preset's, which fails if the user chose the same number, so they are told explicitly.
  const sizes = 'newRun' in settings.run ? changedByMoreEnvironments(settings.run.newRun.algorithm) : (['environments'] as const)
  const kept = sizes.some((name) => settings.chosen.includes(name)) ? { addEnvironments: false } : {}
  const shared = {
    ...inheritedFlags(settings, local),
    ...(byId ? (inPython ? { env: module?.file ?? id } : {}) : { env: fromCwd(resolve(listing!.folder, listing!.named!)) }),
    // Each host resolves `auto` for itself.
    actors: settings.chosen.includes('actors') ? settings.actors : settings.actors > 0 ? 'auto' : undefined,
    threads: settings.chosen.includes('threads') ? settings.threads : undefined,
    ...(network === null ? {} : { network: fromCwd(network) }),
    ...(settings.include.length === 0 ? {} : { include: listing!.included.map((name) => fromCwd(resolve(listing!.folder, name))) }),
  }
  const given = inPython && typeof options.python === 'string' ? options.python : null
  const modules = hasRemote(settings.hosts) ? findEnvironment(id, options).files?.packages?.(options) : undefined
  return {
    paths: new Map([...places].map(([place, path]) => [nameOf(place), path])),
    layout: { cwd: nameOf(cwd), importRoots: byId && listing?.named != null ? [nameOf(listing.folder)] : [], caller: caller() },
    needsCheck: 'env' in shared || network !== null,
    python: given ?? ownPython(),
    isPythonGuessed: given === null,
    packages: modules === undefined ? null : { modules, versions: versionsIn(given ?? defaultPython(), modules) },
    requirements: settings.requirements === undefined ? null : await readRequirements(settings.requirements),
    flags(number, python, isCopy) {
      const moved = withOffset(passed, number * INDEX_STRIDE)
      // For an environment that is not in Python, only the options that differ for this peer are passed. The peer takes the others from the
      // run's manifest when it joins.
      const own = inPython ? { ...moved, ...(python === undefined ? {} : { python }) } : differing(moved, passed)
      // Peers on this machine get no copy of the files, so they need the file's original path. The file of a pickled environment lies
      // elsewhere, and is placed in the environment's folder only when it is copied.
      const original = byId || isCopy ? {} : { env: fromCwd(listing!.paths.get(listing!.named!)!) }
      return { ...shared, ...original, set: { ...local.set, ...kept, ...environmentSet(own, inPython) } }
    },
  }
}

/** The flags that every launched peer gets. `local` holds the launcher's local flags. */
export function inheritedFlags({ listen }: PeerSettings, local: Options): Options {
  return {
    ...Object.fromEntries(Object.entries(local).filter(([name]) => FLAGS[name]?.inherited === true)),
    ...(listen.every(isLoopback) ? {} : { lan: true, 'no-mdns': true }),
    'no-http': true,
  }
}

/** The environment of the run that the launcher will create or resume. */
async function environmentOf({ run, continues, environmentOptions }: PeerSettings, folder: string) {
  const digits = 'resume' in run ? run.runDigits : undefined
  const loading = async () => ('newRun' in run && !continues ? null : loadCheckpoint(folderStorage(folder), folder, digits))
  const stored = await loading().catch((error: unknown) => {
    if ('newRun' in run && error instanceof GrapevineError && error.code === 'no_checkpoint') return null
    throw error
  })
  if (stored === null) return { id: 'newRun' in run ? run.newRun.environment : '', options: environmentOptions, excluded: [], isOwn: false }
  const { environment } = requireOwn(decodeManifest(stored.manifestBytes))
  const { id, version, files } = environment
  return { id, options: optionsHere(environment, environmentOptions), excluded: files?.excluded ?? [], isOwn: isOwnTask(id, version) }
}

function differing(options: Options, from: Options): Options {
  return Object.fromEntries(Object.entries(options).filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(from[name])))
}
