/** The result of checking a goal-conditioned environment, which has `achieved_goal`, `desired_goal` and `compute_reward`. */
export interface Goals {
  /** Why hindsight replay cannot use the environment, as a clause for a message, or null if it can. */
  readonly fault: string | null
}

/** A problem with `compute_reward` that hindsight replay found during training. */
export interface GoalWarning {
  /**
   * True if goal relabelling has been turned off. If false, relabelling continues, and keeps the difference between the real and the
   * computed reward.
   */
  readonly stopped: boolean
  /** A clause for the warning message. */
  readonly reason: string
}
