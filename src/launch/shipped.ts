/**
 * An environment that is prepared for copying to hosts: its files with their positions in the copy, and the name and options with which a
 * peer finds those files on the host.
 */
import { isAbsolute, relative, resolve, sep } from 'node:path'
import type { LoadedEnvironment } from '../daemon/eval-env/load.ts'
import type { FileChoice } from '../envs/contract/used-files.ts'
import { withFileArguments } from '../envs/identity/arguments/arguments.ts'
import { type Listing, listFiles } from '../envs/identity/files/listing.ts'
import { namedSource, sourceOf } from '../envs/identity/source.ts'
import { listedFolders } from '../envs/loading/listed-folders.ts'
import { findEnvironment } from '../envs/registry.ts'
import { slashed } from './tree.ts'

export interface Shipped {
  readonly listing: Listing | null
  /**
   * Maps each file's position in the copy to its real path. The two differ for a Python module that is imported from outside the
   * environment's folder.
   */
  readonly places: ReadonlyMap<string, string>
  /** The folders that the environment lists, and that are too large to be copied unasked. */
  readonly tooLarge: readonly string[]
  /** The options, with paths that work in the copy. */
  readonly options: LoadedEnvironment['options']
  readonly inPython: boolean
  /** The folder from which Python imports an environment that is named as gym:MODULE:ID, if there is one. */
  readonly importRoots: readonly string[]
  /** The installed Python modules that the environment imports. */
  packages(): readonly string[] | undefined
  /** The value of the flag that names the environment, or undefined for a built-in one. `isCopy` is false for a peer on this machine. */
  name(isCopy: boolean): string | undefined
}

export function shipped({ id, options, module }: LoadedEnvironment, files: FileChoice, excluded: readonly string[]): Shipped {
  const spec = findEnvironment(id, options)
  const { inPython } = sourceOf(id)
  const listing = listFiles(spec, options, files, excluded)
  // The pickles of the training and the evaluation environment may have the same name, and are copied into the same folder.
  const prefix = module?.idSuffix && spec.files?.pickle?.() ? 'eval-' : ''
  const placeOf = (name: string): string => resolve(listing!.folder, name === listing!.named ? prefix + name : name)
  const { paths: inFolders, tooLarge } = listedFolders(spec.files?.used(options) ?? null, files, excluded)
  const places = new Map([...inFolders, ...(listing?.paths ?? [])].map(([name, path]) => [placeOf(name), path]))
  const passed = inPython
    ? withFileArguments(options, (path) => {
        places.set(resolve(path), resolve(path))
        return isAbsolute(path) ? fromCwd(path) : slashed(path)
      })
    : options
  const byId = module === undefined || namedSource(module.file)?.kind === 'python-id'
  return {
    ...{ listing, places, tooLarge, options: passed, inPython },
    importRoots: byId && listing?.named != null ? [listing.folder] : [],
    packages: () => spec.files?.packages?.(options),
    name(isCopy) {
      if (byId) return inPython ? (module?.file ?? id) : undefined
      // The file of a pickled environment lies elsewhere, and is placed in the environment's folder only when it is copied.
      return fromCwd(isCopy ? placeOf(listing!.named!) : listing!.paths.get(listing!.named!)!)
    },
  }
}

export function fromCwd(path: string): string {
  const name = relative(process.cwd(), path)
  return slashed(isAbsolute(name) ? path : `.${sep}${name}`)
}
