/** The user's input from which a new run is proposed. */
import type { Assigned } from './assignments.ts'
import type { GivenSettings } from './flags.ts'
import type { TakenEntry } from './sb3/zoo-file.ts'

/** Where the settings of a file come from, for messages. */
export interface Origin {
  readonly path: string
  /** The entry that was chosen, if the file has several in rl-zoo3's form. */
  readonly entry?: TakenEntry | undefined
  /** The line of each setting, by its name in the file. */
  readonly lines?: Readonly<Record<string, number>> | undefined
}

/** The settings that the user gave. `sets` holds each source's `set` values under the names that were typed; later sources win. */
export interface Asked {
  readonly given: GivenSettings
  readonly sets: readonly Assigned[]
  readonly origin?: Origin | undefined
  /** True for a simulation, whose peers share one machine. Where PPO and A2C are equally good, it takes A2C, which needs less CPU time. */
  readonly isSimulated?: boolean | undefined
}
