/**
 * Counts the environments that a learner had to recreate and the outliers ("absurd" values) that environments returned. It also keeps the
 * last message about each, and the first hint of each kind for the user.
 */
import type { Warn } from '../envs/contract/types.ts'
import type { Progress } from '../ports/learner.ts'
import { NO_FAULTS } from './collect/actors.ts'

type Counts = Pick<Faults, 'replaced' | 'absurd' | 'hints'>

const NO_ABSURD = { count: 0, last: '' }

export class Faults {
  replaced: NonNullable<Progress['actors']>
  absurd: NonNullable<Progress['absurd']> = NO_ABSURD
  hints: Progress['hints']

  /** `before` has the faults counted in threads that this learner replaces. */
  constructor(before: NonNullable<Progress['actors']> = NO_FAULTS) {
    this.replaced = before
  }

  readonly tell = (lastFault: string): void => this.add({ replaced: { restarts: 1, lastFault } })
  readonly warn: Warn = (last, hint) => this.add(hint === undefined ? { absurd: { count: 1, last } } : { hints: { [hint]: last } })

  add({ replaced = NO_FAULTS, absurd = NO_ABSURD, hints }: Partial<Counts>): void {
    if (hints !== undefined) this.hints = { ...hints, ...this.hints }
    if (replaced.restarts > 0) this.replaced = { ...replaced, restarts: this.replaced.restarts + replaced.restarts }
    if (absurd.count > 0) this.absurd = { ...absurd, count: this.absurd.count + absurd.count }
  }

  /** Returns the counts, and starts again from 0. */
  take(): Counts {
    const { replaced, absurd, hints } = this
    this.hints = undefined
    this.replaced = NO_FAULTS
    this.absurd = NO_ABSURD
    return { replaced, absurd, hints }
  }
}
