/** What a learner's thread tells an on-policy algorithm in the middle of an iteration, when it takes no calls. */
export interface Tempo {
  /** Whether `maxStepsPerSecond` allows another step now. */
  isDue(): boolean
  /** Sleeps until `maxStepsPerSecond` allows another step. */
  awaitDue(): void
  /**
   * Whether other peers wait for this learner. A member of a group then ends its rollout early, and a learner that is about to enter a
   * group gives up its iteration.
   */
  isLate(): boolean
}
