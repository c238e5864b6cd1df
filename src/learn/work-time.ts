/**
 * Adds up how long a learner collects and updates in one iteration of gradient averaging. The iteration runs in stages, with an all-reduce
 * between two of them. The stages cannot be timed from outside, because the learner may also collect while it waits for an all-reduce.
 */
import type { GroupAnswer, GroupOrder, Worked } from '../ports/group.ts'

export class WorkTime {
  #worked: Worked = { collecting: 0, updating: 0, ahead: 0 }

  collectedAhead(ms: number): void {
    this.#worked.collecting += ms
    this.#worked.ahead += ms
  }

  /**
   * Counts a stage that took `ms`, and returns its answer. If the answer is a state digest, which ends an iteration, the totals are added
   * to it and then reset.
   */
  staged({ kind }: GroupOrder, ms: number, answer: GroupAnswer | null): GroupAnswer | null {
    const worked = this.#worked
    worked[kind === 'begin' ? 'collecting' : 'updating'] += ms
    if (answer === null || !('stateDigest' in answer)) return answer
    this.#worked = { collecting: 0, updating: 0, ahead: 0 }
    return { stateDigest: { ...answer.stateDigest, worked } }
  }
}
