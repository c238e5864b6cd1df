/**
 * What a custom environment is made of on this machine, as Python or Node saw it while the environment was created and first reset. Paths are
 * absolute, and never enter a manifest.
 */
export interface UsedFiles {
  /** The file of `--env`. */
  readonly named: string
  /** What to list it under, where it was written for an environment whose folder is elsewhere; absent: its path from `folder`. */
  readonly name?: string
  /** Where names begin. */
  readonly folder: string
  /** Local modules. `name`: what to list one under whose path from `folder` may differ from machine to machine. */
  readonly modules: readonly { readonly path: string; readonly name?: string }[]
  /** Files that were read and not written, anywhere; a folder stands for all that it holds. */
  readonly opened: readonly string[]
}

/** What an environment's entry knows of its files. */
export interface FileSource {
  /** With these options; null: it is installed as a package. Creates one instance the first time. */
  used(options: Readonly<Record<string, unknown>>): UsedFiles | null
  /** The versions that manifests without a list of files have for these sources, whichever line endings the run's creator had. */
  earlierVersions(): readonly string[]
  /** The installed Python packages that it imports, by their modules' names. */
  packages?(options: Readonly<Record<string, unknown>>): readonly string[]
  /** null: `grapevine.train` did not pickle it. */
  pickle?(): PickleDigests | null
}

/** As manifests have them. `released`: as version 0.2.0 computed it. */
export interface PickleDigests {
  readonly current: string
  readonly released: string
}

/** `--include` and `--exclude`, as they were typed. */
export interface FileChoice {
  readonly include: readonly string[]
  readonly exclude: readonly string[]
}
