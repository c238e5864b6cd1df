/** What the check of a goal-conditioned environment found: one with `achieved_goal`, `desired_goal` and `compute_reward`. */
export interface Goals {
  /** Why hindsight replay cannot use it, as a clause; null: it can. */
  readonly fault: string | null
}

/** What hindsight replay found while it trained. */
export interface GoalWarning {
  /** Whether transitions keep their real goals from now on. Otherwise the differences in reward are kept under other goals. */
  readonly stopped: boolean
  /** A clause. */
  readonly reason: string
}
