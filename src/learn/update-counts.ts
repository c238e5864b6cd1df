/** Counts a learner's updates, and ends a run whose updates keep being not finite. */
import { GrapevineError } from '../util/errors.ts'
import { MAX_BAD_UPDATES } from './limits.ts'

export class UpdateCounts {
  updates = 0
  badUpdates = 0
  badInARow = 0
  /** The replica's updates that this peer did not make, because it adopted the replica. */
  adoptedVersion = 0

  /** `bad` names the terms that were not finite in an iteration of `updates` updates. Throws `diverged`. */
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
