/** Counts the environments that a learner had to replace, and the values from them that were far outside their usual range. */
import type { Progress } from '../ports/learner.ts'
import { NO_FAULTS } from './collect/actors.ts'

type Counts = Pick<Faults, 'replaced' | 'absurd'>

const NO_ABSURD = { count: 0, last: '' }

export class Faults {
  replaced: NonNullable<Progress['actors']>
  absurd: NonNullable<Progress['absurd']> = NO_ABSURD

  /** `before` has the faults counted in threads that this learner replaces. */
  constructor(before: NonNullable<Progress['actors']> = NO_FAULTS) {
    this.replaced = before
  }

  readonly tell = (lastFault: string): void => this.add({ replaced: { restarts: 1, lastFault }, absurd: NO_ABSURD })
  readonly warn = (last: string): void => this.add({ replaced: NO_FAULTS, absurd: { count: 1, last } })

  add({ replaced, absurd }: Counts): void {
    if (replaced.restarts > 0) this.replaced = { ...replaced, restarts: this.replaced.restarts + replaced.restarts }
    if (absurd.count > 0) this.absurd = { ...absurd, count: this.absurd.count + absurd.count }
  }

  /** Returns the counts, and starts again from 0. */
  take(): Counts {
    const { replaced, absurd } = this
    this.replaced = NO_FAULTS
    this.absurd = NO_ABSURD
    return { replaced, absurd }
  }
}
