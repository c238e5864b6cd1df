/** The files of a custom environment, as listed in a manifest or a policy file. The names are only compared and displayed, never opened. */
export interface ListedFiles {
  /**
   * Each file's name (relative to the environment's folder, with forward slashes) and 16 hex digits of its digest. A name like `maps/*`
   * stands for several files.
   */
  readonly digests: readonly (readonly [name: string, digest: string])[]
  /** The paths that the run's creator passed to `--include`. A joining peer is advised to pass the same. */
  readonly included?: readonly string[] | undefined
  /** The paths that the run's creator passed to `--exclude`. No peer compares these files and folders. */
  readonly excluded?: readonly string[] | undefined
}

/** A leaf of a space, such as `['observation.jobs[].size', 'Box(2)']`. */
export type SpacePart = readonly [name: string, space: string]

/**
 * An environment's observation and action spaces as text, which envs/rehearsal/fit compares. An empty list or an absent field means "unknown". Stored
 * runs contain these texts, so their format must not change.
 */
export interface StatedSpaces {
  /** The leaves of the observation space, in the order of the network's inputs. */
  readonly observation: readonly SpacePart[]
  readonly action: readonly SpacePart[]
  readonly masked: boolean
  /** The most steps of an episode, or null if there is no limit. */
  readonly timeLimit?: number | null
  readonly observationRange?: string
  readonly actionRange?: string
  /** The bounds of each continuous action, or null for none. Present only if `actionRange` does not show them. */
  readonly actionBounds?: readonly (readonly [number, number] | null)[]
  /** The integer Boxes among the actions of a Python environment. */
  readonly integers?: readonly IntegerPart[]
  readonly offsets?: Offsets
  /** For a policy: the parts that only its critics read. `observation` lacks them, and they are ignored if an environment has them. */
  readonly criticOnly?: readonly string[]
}

/**
 * What is subtracted from some inputs of an observation before they are rounded to float32 (envs/contract/options/offsets.ts). Inputs are numbered like
 * the values of a flat observation, in which each Sequence counts as one row without its flag.
 */
export type Offsets = readonly (readonly [input: number, offset: number])[]

export interface IntegerPart {
  readonly name: string
  readonly low: readonly number[]
  readonly high: readonly number[]
  /** The index of this Box's first element among the network's discrete outputs. Absent if the Box is a rounded continuous action. */
  readonly firstOutput?: number
}

/** The description of an environment in a manifest or a policy file. */
export interface StatedEnvironment {
  readonly id: string
  readonly version: string
  readonly options: Readonly<Record<string, unknown>>
  /** Set for a turn-based two-player game. */
  readonly players?: 2 | undefined
  /** Set for a pickled Python environment whose digest covers its data. envs/identity/files/upgrade-versions.ts explains the two values. */
  readonly coversData?: 'same' | 'more' | undefined
  /** For a game: the opponent against which returns are measured. If absent, the opponent plays randomly. */
  readonly opponent?: string | undefined
  /** Absent if `version` alone identifies the environment's files. */
  readonly files?: ListedFiles | undefined
  /** Absent if the run does not state them, for example because they are too large for a manifest. */
  readonly spaces?: StatedSpaces | undefined
  /** Absent if no rehearsal has looked at several instances. */
  readonly sharing?: Sharing | undefined
  /** Absent unless `train` was given code in place of a file or an id. */
  readonly origin?: Origin | undefined
}

/** Where a class or function that was given to `train` comes from, and what it was given besides the environment's options. */
export interface Origin {
  /** The name of the file that gives the same class or function as `--env`, without its folder. */
  readonly file?: string | undefined
  /** 16 hex digits of that file's digest. Absent if the program has added something, such as objects or other values of globals. */
  readonly digest?: string | undefined
  /** The names of the arguments that the code holds itself, because they cannot be options. */
  readonly held?: readonly string[] | undefined
  /** The values of those of `held` that are made of numbers, such as Python's whole floats and tuples, in the form of options. */
  readonly numbers?: Readonly<Record<string, unknown>> | undefined
}

/**
 * What the rehearsal found about several instances of an environment. Only `independent` ones may share a process or a thread. `shared` ones
 * disturb each other there, and for `unproven` ones neither could be shown. `exclusive` ones disturb each other wherever they run.
 */
export type Sharing = 'independent' | 'unproven' | 'shared' | 'exclusive'

/** What an environment's instances are for, and what that means for the files that they write. */
export interface InstanceUse {
  readonly role: 'train' | 'eval' | 'check'
  /** Allows instances that do not train to keep their own logs and videos, in files or in folders that they newly create. */
  readonly keeps?: 'new files' | 'new folders'
  /**
   * If true, the instances stop instead of writing to a file that the training instances also write. With `emptying`, they may append to
   * such a file, and stop only instead of emptying, replacing or removing it.
   */
  readonly yields?: boolean | 'emptying'
  /** The path of a file in which a worker process records the first file that both it and training write. */
  readonly note?: string
  /** The folder into which a file is copied before a check or an evaluation empties it. */
  readonly copies?: string
}
