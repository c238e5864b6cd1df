/** What a new run is proposed from. */
import type { Assigned } from './assignments.ts'
import type { GivenSettings } from './flags.ts'
import type { TakenEntry } from './sb3/zoo-file.ts'

/** Where the settings of a file come from, for messages. */
export interface Origin {
  readonly path: string
  /** Of a file with entries. */
  readonly entry?: TakenEntry | undefined
  /** The line of each setting, by its name in the file. */
  readonly lines?: Readonly<Record<string, number>> | undefined
}

/** What the user gave. `sets`: the `set` of each source, under the names that were typed; later ones win. */
export interface Asked {
  readonly given: GivenSettings
  readonly sets: readonly Assigned[]
  readonly origin?: Origin | undefined
}
