/**
 * What a launched peer gets: the environment's files and its settings. The files keep their positions relative to each other and to the
 * working directory, so relative paths work on every host. Throws `usage` for a custom environment whose file was not named.
 */

import { realpathSync } from 'node:fs'
import { dirname, isAbsolute, relative, resolve, sep } from 'node:path'
import { type Environment, evalEnvBeside, loadEvalEnv } from '../daemon/eval-env/load.ts'
import { withRememberedEvalEnv } from '../daemon/eval-env/remembered.ts'
import { indexGroupOf } from '../daemon/index-claim.ts'
import { indexedOptions } from '../envs/contract/options/indexed.ts'
import { optionsHere } from '../envs/identity/arguments/arguments.ts'
import { privateOptions } from '../envs/identity/privacy/arguments.ts'
import { withSealsOpened } from '../envs/identity/privacy/opening.ts'
import { isOwnTask } from '../envs/identity/python-names.ts'
import { sourceOf } from '../envs/identity/source.ts'
import { modulesOf } from '../envs/loading/sources.ts'
import { defaultPython } from '../envs/python/command.ts'
import { changedByMoreEnvironments } from '../learn/machine/run-sizes.ts'
import { folderStorage } from '../platform/node/storage.ts'
import { EVAL_ENV_PREFIX, hasEvalEnv } from '../settings/eval-env.ts'
import { FLAGS } from '../settings/flag-table.ts'
import { type Host, hasRemote } from '../settings/machines/hosts.ts'
import { environmentSet, localOf } from '../settings/printed.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { loadCheckpoint } from '../store/checkpoints.ts'
import { isLoopback } from '../util/addresses/address.ts'
import { flag, namedCaller } from '../util/advice.ts'
import { GrapevineError, usageError } from '../util/errors.ts'
import { withEdit } from '../wire/edit.ts'
import { decodeManifest, requireOwn } from '../wire/manifest.ts'
import type { Layout } from './host/host.ts'
import { ownPython } from './setup/own-python.ts'
import { type Requirements, readRequirements } from './setup/requirements.ts'
import { type Versions, versionsIn } from './setup/versions.ts'
import { fromCwd, type Shipped, shipped } from './shipped.ts'
import { subpathImportsOf } from './subpath-imports.ts'
import { commonFolder, type SourceFile, slashed } from './tree.ts'
import { type TaskVariables, taskVariables } from './variables.ts'

type Options = Readonly<Record<string, unknown>>

export interface Task {
  /** The files to copy: their paths on this machine, by their names in the copy. */
  readonly paths: ReadonlyMap<string, string>
  readonly layout: Layout
  /** The values of `--env-vars`, and the other variables that the sources among `paths` name. */
  readonly variables: TaskVariables
  /** The folders that only the evaluation environment lists, and that are too large to be copied. `layout` has those of training. */
  readonly tooLarge: readonly string[]
  /** Whether hosts must check the environment first, because they may lack something that it needs. */
  readonly needsCheck: boolean
  /** The options of a JavaScript environment, for that check. A peer takes them from the run's manifest. */
  readonly runOptions?: Options
  /** The launcher's Python interpreter. A host that lacks this interpreter uses its default Python. */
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
  /** The settings of a peer. `isCopy` is true if it runs on copies of the files. */
  flags(python: string | undefined, isCopy: boolean): Options
}

/** Collects the files and settings for the launched peers. `folder` is the data folder, which may hold a run to resume. */
export async function taskOf(asked: PeerSettings, folder: string): Promise<Task> {
  const { id, options, excluded, isOwn, run } = await environmentOf(asked, folder)
  const settings = run === undefined ? asked : await withRememberedEvalEnv(asked, folderStorage(folder), run)
  const [module] = settings.modules
  const { inPython, joinFlag } = sourceOf(id)
  if (module === undefined && (isOwn || joinFlag === '--env')) {
    const message = `${flag('hosts')} copies the environment's files, and no file is named for ${id}; name its module with ${flag('env')}.`
    throw usageError(message)
  }
  const trained = shipped({ id, options, module }, settings, excluded)
  const { listing, options: passed } = trained
  const evaluated = await shippedEvalEnv(settings, { id, options }, [...excluded, ...(listing?.files.excluded ?? [])])
  const both = evaluated === null ? [trained] : [trained, evaluated]
  const cwd = process.cwd()
  const places = new Map(both.flatMap((one) => [...one.places]))
  const network = settings.networkModule === null ? null : realpathSync(settings.networkModule.file)
  for (const path of network === null ? [] : modulesOf(network)) places.set(path, path)
  for (const path of subpathImportsOf([...places.values()])) places.set(path, path)

  const root = commonFolder([cwd, ...both.map((one) => one.listing?.folder ?? cwd), ...[...places.keys()].map((place) => dirname(place))])
  const apart = [...places.keys()].find((place) => isAbsolute(relative(root, place)))
  if (apart !== undefined && hasRemote(settings.hosts)) {
    const message = `${flag('hosts')} copies files with their places relative to ${cwd}, and ${apart} is on another drive; start from a folder on its drive, and keep all files of the environment there.`
    throw usageError(message)
  }
  const nameOf = (path: string) => slashed(relative(root, path))
  const local = localOf({ ...settings, environmentOptions: {}, evalEnvOptions: {} }, false)
  // A peer may run more environments than the run's manifest says, unless the user fixed their number. A peer normally infers that the
  // number is fixed if it differs from the preset's. That fails if the user chose the preset's number, so pass `addEnvironments: false`
  // explicitly.
  const sizes = 'newRun' in settings.run ? changedByMoreEnvironments(settings.run.newRun.algorithm) : (['environments'] as const)
  const kept = sizes.some((name) => settings.chosen.includes(name)) ? { addEnvironments: false } : {}
  // A host that has a large folder already reads its own, so its copies of the run's files from that folder count only if they are included.
  const ofLarge = [...(listing?.paths ?? [])].filter(([, path]) => trained.tooLarge.some((large) => path.startsWith(large + sep)))
  const included = [...(listing?.included ?? []), ...ofLarge.map(([name]) => name)]
  const shared = {
    ...inheritedFlags(settings, local),
    'index-group': indexGroupOf({ ...settings, dataDir: folder }),
    // Each host resolves `auto` for itself.
    actors: settings.chosen.includes('actors') ? settings.actors : settings.actors > 0 ? 'auto' : undefined,
    engine: settings.chosen.includes('engine') ? settings.engine : undefined,
    threads: settings.chosen.includes('threads') ? settings.threads : undefined,
    ...(network === null ? {} : { network: fromCwd(network) }),
    ...(included.length === 0 ? {} : { include: included.map((name) => fromCwd(resolve(listing!.folder, name))) }),
  }
  const given = both.map((one) => one.inPython && one.options.python).find((python) => typeof python === 'string') ?? null
  // A peer takes the options of an environment that is not in Python from the run's manifest. That lacks the private options, and the
  // offsets of `{index}`, which the launcher may have changed.
  const notInManifest = { ...(module && privateOptions({ id, version: module.version, options: passed })), ...indexedOptions(passed) }
  const imported = hasRemote(settings.hosts) ? both.map((one) => one.packages()).filter((names) => names !== undefined) : []
  const modules = imported.length === 0 ? undefined : [...new Set(imported.flat())]
  return {
    paths: new Map([...places].map(([place, path]) => [nameOf(place), path])),
    layout: {
      cwd: nameOf(cwd),
      importRoots: both.flatMap((one) => one.importRoots.map(nameOf)),
      uncopied: trained.tooLarge.map(nameOf),
      caller: namedCaller(),
    },
    variables: taskVariables(settings.envVars, places.values()),
    tooLarge: hasRemote(settings.hosts) ? (evaluated?.tooLarge.filter((path) => !trained.tooLarge.includes(path)) ?? []) : [],
    needsCheck: both.some((one) => one.name(true) !== undefined) || network !== null,
    ...(!inPython && { runOptions: options }),
    python: given ?? ownPython(),
    isPythonGuessed: given === null,
    packages: modules === undefined ? null : { modules, versions: versionsIn(given ?? defaultPython(), modules) },
    requirements: settings.requirements === undefined ? null : await readRequirements(settings.requirements),
    flags(python, isCopy) {
      const own = inPython ? { ...passed, ...(python === undefined ? {} : { python }) } : notInManifest
      const env = trained.name(isCopy)
      const { set, ...evalEnv } = evaluated === null ? { set: {} } : evalEnvFlags(settings, evaluated, python, isCopy)
      return { ...shared, ...(env && { env }), ...evalEnv, set: { ...local.set, ...kept, ...environmentSet(own, inPython), ...set } }
    },
  }
}

async function shippedEvalEnv(settings: PeerSettings, trained: Environment, excluded: readonly string[]): Promise<Shipped | null> {
  if (!hasEvalEnv(settings)) return null
  const evalEnv = evalEnvBeside(trained, await loadEvalEnv(settings), settings)
  if (evalEnv.module === undefined && !sourceOf(evalEnv.id).bundled) {
    const message = `${flag('hosts')} copies the evaluation environment's files, and no file is named for ${evalEnv.id}; name its module with ${flag('eval-env')}.`
    throw usageError(message)
  }
  return shipped(evalEnv, { include: [], exclude: [] }, excluded)
}

/** The flags that give a launched peer the evaluation environment. The last two arguments are those of `Task.flags`. */
function evalEnvFlags(
  { evalEnv, evalEnvOptions = {} }: PeerSettings,
  { options, inPython, name }: Shipped,
  python: string | undefined,
  isCopy: boolean,
): Options & { readonly set: Options } {
  const given = Object.entries(options).filter(([option]) => option in evalEnvOptions)
  const own = { ...Object.fromEntries(given), ...(inPython && python !== undefined && { python }) }
  return { ...(evalEnv && { 'eval-env': name(isCopy) ?? evalEnv }), set: environmentSet(own, inPython, EVAL_ENV_PREFIX) }
}

/** The flags that every launched peer gets. `local` holds the launcher's local flags. */
export function inheritedFlags({ listen }: PeerSettings, local: Options): Options {
  return {
    ...Object.fromEntries(Object.entries(local).filter(([name]) => FLAGS[name]?.inherited === true)),
    ...(listen.every(isLoopback) ? {} : { lan: true, 'no-mdns': true }),
    'no-http': true,
  }
}

/** Returns `task` for peers that accept these findings, instead of the launcher's. */
export function withAccepted(task: Task, accept: readonly string[]): Task {
  return { ...task, flags: (python, isCopy) => ({ ...task.flags(python, isCopy), accept: accept.length > 0 ? accept : undefined }) }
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
  const { environment } = requireOwn(withSealsOpened(decodeManifest(stored.manifestBytes), stored.privateArguments, environmentOptions))
  const { id, version, files } = withEdit({ environment }, stored.facts.edit).environment
  return {
    id,
    options: optionsHere(environment, environmentOptions),
    excluded: files?.excluded ?? [],
    isOwn: isOwnTask(id, version),
    run: stored.facts.run,
  }
}

/**
 * Gives the host the launcher's Python if it names none. The login needs that path to find Node, which may be installed as a package of
 * that Python.
 */
export function withPython(host: Host, { python }: Pick<Task, 'python'>): Host {
  return host.python === undefined && python !== null ? { ...host, python } : host
}
