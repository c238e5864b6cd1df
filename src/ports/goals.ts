/** What the check of a goal-conditioned environment found: one with `achieved_goal`, `desired_goal` and `compute_reward`. */
export interface Goals {
  /** Why hindsight replay cannot use it, as a clause; null: it can. */
  readonly fault: string | null
}
