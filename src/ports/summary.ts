/** What a run has achieved, as the terminal, `status`, the dashboard, the report and Python's `policy.summary` show it. Plain JSON. */

export interface RunSummary {
  /** Where `mean` comes from: the last evaluation with greedy actions, or the last training episodes, which include exploration. */
  readonly source: 'evaluation' | 'training'
  /** The mean return of `episodes` episodes, and their standard deviation. Null if no episode has ended. */
  readonly mean: number | null
  readonly std: number | null
  readonly episodes: number
  /** The mean returns of random actions and of the best of a few constant actions. Null if they were not measured. */
  readonly randomMean: number | null
  readonly constantMean: number | null
  /**
   * Whether the policy beats both random and constant actions by more than the noise of the measurement. Null if those were not measured.
   */
  readonly learned: boolean | null
  /** Whether the return was still rising. Null if there are too few measurements. */
  readonly improving: boolean | null
  /** The steps of all trusted peers. */
  readonly steps: number
  /** The end that was reached: `steps`, `minutes`, `plateau`, `solved`, `success`, `stopped` or `failed`. Null while the run continues. */
  readonly reason: string | null
  /** This summary in sentences for the user. Once the run has ended, the last sentence suggests what to do next. */
  readonly lines: readonly string[]
}

/** What one trusted peer has contributed to a run, whether it is running or has finished. */
export interface Contribution {
  readonly id: string | null
  readonly name: string | null
  /** `unknown` means that neither the peer nor its host can be reached, and `frozen` that only its host answers. */
  readonly state: 'running' | 'frozen' | 'finished' | 'failed' | 'unknown'
  readonly steps: number
  readonly returnMean: number | null
}

/** The fewest episodes on which a policy that leads the baselines is called no better than them. */
export const SURE_EPISODES = 32

/** Whether a `mean` return that is not beyond noise still leads all `baselines`, over too few `episodes` to call the lead luck. */
export function isUnsure(mean: number, baselines: readonly number[], episodes: number): boolean {
  return episodes < SURE_EPISODES && baselines.every((other) => mean >= other) && baselines.some((other) => mean > other)
}
