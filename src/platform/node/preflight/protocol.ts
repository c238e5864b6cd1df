/** The result of a preflight (a trial of the user's environment or network before a run), and the shared memory that shows its progress. */

import type { Glance } from '../../../envs/loading/glance.ts'
import type { Goals } from '../../../ports/goals.ts'
import type { StepCost } from '../../../ports/machine.ts'

/** The stages of a preflight. `load` runs Grapevine's own code, and the others run the user's module. */
export const STAGES = ['load', 'import', 'make', 'reset', 'step', 'check', 'build', 'pass'] as const

export type Stage = (typeof STAGES)[number]

/** Indices into the shared Int32 array. STAGE holds an index into STAGES, and CALLS counts the calls of the environment. */
export const STAGE = 0
export const CALLS = 1
/**
 * The index of a flag that is 1 if the module is asynchronous. The main thread sets the flag at the start if it already knows, and
 * otherwise the preflight thread sets the flag when it finds out.
 */
export const REMOTE = 2
export const PREFLIGHT_WORDS = 3

/** Records that the preflight thread has entered the stage `name`. */
export function enter(stage: Int32Array, name: Stage): void {
  Atomics.store(stage, STAGE, STAGES.indexOf(name))
}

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
