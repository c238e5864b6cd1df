import type { Origin } from '../../ports/files.ts'

/**
 * The local files of a custom environment, as Python or Node observed them during the environment's creation and first reset. The paths are
 * absolute and never enter a run's manifest (the settings that all its peers share).
 */
export interface UsedFiles {
  /** The file given to `--env`. */
  readonly named: string
  /**
   * The name under which the file `named` is listed, if that file was generated for an environment whose folder is elsewhere. Defaults to
   * the file's path relative to `folder`.
   */
  readonly name?: string
  /** The folder that listed names are relative to. */
  readonly folder: string
  /**
   * The local modules that were imported. `name` is the name to list a module under if its path relative to `folder` may differ between
   * machines.
   */
  readonly modules: readonly { readonly path: string; readonly name?: string }[]
  /** Files anywhere that were opened for reading and not written. A folder stands for all its contents. */
  readonly opened: readonly string[]
  /** Folders whose entries were listed, and in which nothing was written or created. */
  readonly listed?: readonly string[]
  /** When the observation began, in milliseconds since 1970. A file that has changed since then may be the environment's output. */
  readonly watchedAtMs?: number
}

/** How an environment's registry entry reports the environment's files. */
export interface FileSource {
  /** The files used with these options, or null if the environment is an installed package. The first call creates one instance. */
  used(options: Readonly<Record<string, unknown>>): UsedFiles | null
  /** Further versions that a stored run or policy without a file list may state for these files (upgrade-digests.ts). */
  rawVersions(): readonly string[]
  /** The module names of the installed Python packages that the environment imports. */
  packages?(options: Readonly<Record<string, unknown>>): readonly string[]
  /** The digests of the pickle, or null if `grapevine.train` did not pickle the environment. */
  pickle?(): PickleDigests | null
  /** Undefined unless `grapevine.train` pickled the environment. */
  origin?(): Origin | undefined
}

/** What `grapevine.train` found out about an environment that it pickled (_training/origin.py). */
export interface PickleOrigin {
  readonly origin?: Origin | undefined
  /** The names of the arguments that can be given. Absent if any may be. An instance takes none. */
  readonly takes?: readonly string[] | undefined
}

/** A pickled environment's digests, shortened as in manifests. `withoutData` leaves out most of the pickle's data. */
export interface PickleDigests {
  readonly current: string
  readonly withoutData: string
}

/** The paths given to `--include` and `--exclude`, as the user typed them. */
export interface FileChoice {
  readonly include: readonly string[]
  readonly exclude: readonly string[]
}
