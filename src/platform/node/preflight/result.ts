/** The result of a preflight (a trial of the user's environment before a run). */

import type { Glance } from '../../../envs/loading/glance.ts'
import type { Goals } from '../../../ports/goals.ts'
import type { StepCost } from '../../../ports/machine.ts'

export interface Preflight {
  readonly id: string
  /** One sentence per problem found. */
  readonly problems: readonly string[]
  /** Whether the environment provides action masks. */
  readonly masked: boolean
  /** Set for a turn-based two-player game that passed the check. */
  readonly players?: 2
  readonly goals?: Goals
  /** True if the environment returns promises or lives in the user's program, so that its instances are in another thread. */
  readonly isRemote?: true
  /** The one instance that the quick check created, if the environment may be a real system. */
  readonly glance?: Glance
  /** The time of one step in milliseconds. Only the quick check before a run sets this, and not the full check of `envs --check`. */
  readonly stepMs?: number
  /** The measured cost of a step, for planning workers. Only the quick check sets this. */
  readonly cost?: StepCost | null
  /** Whether the instances can save their state. Only the quick check sets this. */
  readonly saves?: boolean
  /** The number of agents in one instance. Only the quick check sets this. */
  readonly agents?: number
  /**
   * The results of random actions, from a full check that was able to step. The means are null if no episode ended. In a game, the return
   * is player 0's.
   */
  readonly seen?: {
    readonly stepMs: number
    readonly episodes: number
    readonly returnMean: number | null
    readonly lengthMean: number | null
  }
  /** Hints about things that are not errors. */
  readonly advice?: readonly string[]
}
