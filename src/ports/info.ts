/** Metrics from `info`: the numbers and booleans in the last `info` of an episode, their sums over its steps, and means over episodes. */

/** One episode's values by name. Booleans become 0 and 1. The name of a sum has a prefix (envs/contract/infos/read.ts). */
export type EpisodeInfo = Readonly<Record<string, number>>

/** Means over a set of episodes. Each mean covers only the episodes that reported the value, and is absent if none did. */
export interface InfoMetrics {
  /** The mean of `is_success`. */
  readonly successRate?: number
  /** The means of all other values, by name. The names come from the environment, limited in length and without control characters. */
  readonly info?: Readonly<Record<string, number>>
  /** For each name of `info` that came at every step, such as a cost: the mean of its sums over an episode. */
  readonly infoSums?: Readonly<Record<string, number>>
}

/** The `info` metrics of the most recent training episodes. */
export interface TrainingInfo extends InfoMetrics {
  /** How many of these episodes succeeded, and how many did not report `is_success`. Absent whenever `successRate` is. */
  readonly successes?: { readonly count: number; readonly unreported: number }
}

/** Says that a mean return is only a lower or an upper bound, because it counts unfinished episodes with their return so far. */
export type Bound = 'lower' | 'upper'
