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
  /** Of a game: the name of the opponent that its returns are against; absent: random. */
  readonly opponent?: string | undefined
  /** Absent where the environment has one file or none, and in the runs of earlier releases. */
  readonly files?: ListedFiles | undefined
}
