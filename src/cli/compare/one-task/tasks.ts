/** Finds out which tasks a comparison trains: one for each combination of a custom environment's arguments. */
import { basename, resolve } from 'node:path'
import { isSampled } from '../../../daemon/sample/environment.ts'
import { grant } from '../../../envs/host/grants.ts'
import { LOCAL_OPTIONS } from '../../../envs/identity/privacy/arguments.ts'
import { sourceOf } from '../../../envs/identity/source.ts'
import { likelyVariables } from '../../../envs/loading/variables.ts'
import { defaultPython } from '../../../envs/python/command.ts'
import { findEnvironment } from '../../../envs/registry.ts'
import { versionsIn } from '../../../launch/setup/versions.ts'
import { shortDigest } from '../../../launch/tree.ts'
import { folderStorage } from '../../../platform/node/storage.ts'
import { givesOneInstance } from '../../../settings/assignments.ts'
import type { NewRun } from '../../../settings/new-run.ts'
import type { PeerSettings } from '../../../settings/settings.ts'
import { assignmentsOf, environmentKey, environmentOptionsOf, type Placed } from '../../../sim/compare/cell.ts'
import type { Given } from '../../../sim/compare/grid.ts'
import { flag } from '../../../util/advice.ts'
import { acceptedIn } from '../../../util/findings/apply.ts'
import { sortedJson } from '../../../util/sorted-json.ts'
import { resultsFileOf, runsFolderOf } from '../files.ts'
import type { Shipping } from '../shipping.ts'
import { type Inputs, inputsOf } from './inputs.ts'
import { type Present, type Recognised, recognise } from './records.ts'
import { type Named, playerOf } from './sample.ts'
import { WatchedFiles } from './watched-files.ts'

interface Loaded {
  readonly cell: Placed
  readonly named: Named
  readonly inputs: Inputs
  /** The installed Python modules that the environment imports. */
  readonly packages: readonly string[]
}

interface Known extends Loaded {
  readonly record: Recognised
}

export interface KnownTasks {
  readonly files: WatchedFiles
  readonly inputs: readonly Inputs[]
  /** Whether the user has accepted `environment_differs`. */
  readonly isAccepted: boolean
  /** Undefined for a built-in environment. */
  of(cell: Placed): Known | undefined
}

export class Tasks {
  readonly #given: Given
  readonly #shipping: Shipping
  readonly #loaded = new Map<string, Loaded>()

  constructor(given: Given, shipping: Shipping) {
    this.#given = given
    this.#shipping = shipping
  }

  /** Collects the files of `cell`, whose environment is loaded and has these `settings`. */
  async add(cell: Placed, settings: PeerSettings): Promise<void> {
    await this.#shipping.add(cell, settings)
    const { environment: id, environmentOptions: options } = (settings.run as { readonly newRun: NewRun }).newRun
    if (!isSampled(id) || this.#loaded.has(environmentKey(cell))) return
    const { files } = findEnvironment(id, options)
    const outputs = [resultsFileOf(this.#given), this.#given.csv ?? [], this.#given.svg ?? []].flat().map((path) => resolve(String(path)))
    this.#loaded.set(environmentKey(cell), {
      cell,
      named: { id, module: settings.modules[0] },
      inputs: inputsOf(this.#shipping.taskOf(cell), files?.used(options) ?? null, settings, outputs),
      packages: files?.packages?.(options) ?? [],
    })
  }

  /** Notes the state of the files, and compares each environment with the stored ones. `warn` hears if one of those differs. */
  async recognise(cells: readonly Placed[], warn: (text: string) => void): Promise<KnownTasks> {
    const inputs = [...this.#loaded.values()].map((loaded) => loaded.inputs)
    const files = new WatchedFiles(inputs)
    const isAccepted = acceptedIn(this.#given.accept).includes('environment_differs')
    const [known, byKey] = [new Map<string, Known>(), Map.groupBy(cells, environmentKey)]
    const folder = runsFolderOf(this.#given)
    for (const [key, loaded] of this.#loaded) {
      const isSingle = byKey.get(key)!.every(({ flags }) => givesOneInstance([assignmentsOf(flags)]))
      const { when } = grant('sample', { instances: isSingle ? 1 : undefined, options: environmentOptionsOf(loaded.cell) })
      const player = when === 'never' ? null : playerOf(loaded.named, loaded.cell, folder)
      known.set(key, { ...loaded, record: await recognise({ ...factsOf(loaded, files), player }, folderStorage(folder), isAccepted) })
    }
    const [difference] = [...known.values()].flatMap(({ record }) => record.difference ?? [])
    const outcome = isAccepted
      ? 'They are used, as was accepted.'
      : `Those runs are trained again. To use the stored results instead, add ${flag('accept', 'environment_differs')}.`
    if (difference !== undefined) warn(`The environment differs from the one of the stored results: ${difference}. ${outcome}`)
    return { files, inputs, isAccepted, of: (cell) => known.get(environmentKey(cell)) }
  }
}

function factsOf({ cell, named: { id, module }, inputs, packages }: Loaded, files: WatchedFiles): Omit<Present, 'player'> {
  const { inPython } = sourceOf(id)
  const options = environmentOptionsOf(cell)
  const ofTask = Object.entries(options).filter(([name]) => !(inPython && LOCAL_OPTIONS.includes(name)))
  // Folders are left out of the names, so that a project can be moved.
  const digestsOf = (paths: Iterable<string>) => [...paths].map((path) => `${basename(path)} ${files.digestOf(path)}`).sort()
  return {
    key: shortDigest(sortedJson([id, module?.version, Object.fromEntries(ofTask), digestsOf(inputs.own.values())])!),
    outside: shortDigest(String(digestsOf(inputs.outside))),
    async surroundings() {
      const variables = likelyVariables([...inputs.own.values()]).map((name) => [name, process.env[name]])
      const versions = inPython ? await versionsIn(String(options.python ?? defaultPython()), packages) : {}
      return shortDigest(sortedJson([variables, versions])!)
    },
  }
}
