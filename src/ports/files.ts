/** The files of a custom environment as a manifest or a policy lists them. Names are compared and shown, never opened. */
export interface ListedFiles {
  /** Name (from the environment's folder, with forward slashes) and 16 hex digits of its digest; `maps/*` stands for several files. */
  readonly digests: readonly (readonly [name: string, digest: string])[]
  /** What the run's creator gave as `--include`: a joiner is told to give the same. */
  readonly included?: readonly string[] | undefined
  /** What it gave as `--exclude`: no peer compares these files and folders. */
  readonly excluded?: readonly string[] | undefined
}

/** What a manifest or a policy says of its environment. */
export interface StatedEnvironment {
  readonly id: string
  readonly version: string
  readonly options: Readonly<Record<string, unknown>>
  /** Of a game in turns. */
  readonly players?: 2 | undefined
  /** Of a game that version 0.2.0 would misplay: it declares that its players move at once, or only `last()` gives its rewards. */
  readonly unconventional?: true | undefined
  /** Of a pickled environment since version 0.3.0: whether its digest covers more than that of version 0.2.0, or is the same. */
  readonly coversData?: 'same' | 'more' | undefined
  /** Of a game: the name of the opponent that its returns are against; absent: random. */
  readonly opponent?: string | undefined
  /** Absent where the environment has one file or none, and in the runs of earlier releases. */
  readonly files?: ListedFiles | undefined
}
