/** Metrics from `info`: the numbers and booleans in the last `info` of an episode, and their means over episodes. */

/** Of one episode, by name; booleans are 0 and 1. */
export type EpisodeInfo = Readonly<Record<string, number>>

/** Means over some episodes, each over those that had it. A field is absent where none had. */
export interface InfoMetrics {
  /** Of `is_success`. */
  readonly successRate?: number
  /** Of the others, by name. A name is the environment's own text, of limited length and without control characters. */
  readonly info?: Readonly<Record<string, number>>
}

/** Of the last training episodes. */
export interface TrainingInfo extends InfoMetrics {
  /** How many of them succeeded, and how many did not say; absent with `successRate`. */
  readonly successes?: { readonly count: number; readonly unreported: number }
}
