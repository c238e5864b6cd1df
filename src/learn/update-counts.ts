/** Counts a learner's updates, and ends a run after too many consecutive updates whose loss or gradient is not finite. */
import { GrapevineError } from '../util/errors.ts'
import { MAX_BAD_UPDATES } from './limits.ts'

export class UpdateCounts {
  updates = 0
  badUpdates = 0
  badInARow = 0
  /** The updates that another peer had made to the replica before this peer copied it. */
  adoptedVersion = 0

  /**
   * Records an iteration that made `updates` updates. `bad` names the loss terms that were not finite, or is null. Throws `diverged` after
   * MAX_BAD_UPDATES consecutive iterations in which no update succeeded.
   */
  judge(updates: number, bad: string | null, steps: number): void {
    if (bad !== null) this.badUpdates++
    if (updates > 0) this.badInARow = 0
    if (bad === null || updates > 0) return
    if (++this.badInARow < MAX_BAD_UPDATES) return
    this.badInARow = 0
    throw new GrapevineError(
      'diverged',
      'local',
      `Training stopped because ${bad} ${bad.includes(' and ') ? 'were no finite numbers' : 'was not a finite number'} in ${MAX_BAD_UPDATES} updates in a row; lower the learning rate or check the rewards of the environment.`,
      { term: bad, steps },
    )
  }
}
