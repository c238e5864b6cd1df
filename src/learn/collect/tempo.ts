/**
 * Lets an on-policy algorithm follow the step rate limit and its group in the middle of an iteration, while the learner's thread cannot
 * receive messages.
 */
export interface Tempo {
  /** Whether `maxStepsPerSecond` allows another step now. */
  isDue(): boolean
  /** Sleeps until `maxStepsPerSecond` allows another step. */
  awaitDue(): void
  /**
   * Whether other peers are waiting for this learner. A member of a group then ends its rollout early, and a learner that is about to enter
   * a group abandons its iteration.
   */
  isLate(): boolean
}
