/** Adds up how long a group member works in an iteration. Its peer cannot time that, because the learner also collects between stages. */
import type { GroupAnswer, GroupOrder, Worked } from '../ports/group.ts'

export class WorkTime {
  #worked: Worked = { collecting: 0, updating: 0, ahead: 0 }

  collected(ms: number, isAhead: boolean): void {
    this.#worked.collecting += ms
    if (isAhead) this.#worked.ahead += ms
  }

  /** Counts a stage that took `ms`, and returns its answer. An answer between two iterations gets the totals, which then start again. */
  staged({ kind }: GroupOrder, ms: number, answer: GroupAnswer | null): GroupAnswer | null {
    const worked = this.#worked
    worked[kind === 'begin' ? 'collecting' : 'updating'] += ms
    if (answer === null || !('stateDigest' in answer)) return answer
    this.#worked = { collecting: 0, updating: 0, ahead: 0 }
    return { stateDigest: { ...answer.stateDigest, worked } }
  }
}
