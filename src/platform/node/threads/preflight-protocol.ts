/** What a preflight finds, and the shared words that say how far its thread has come. */

import type { Surveying } from '../../../envs/module/survey.ts'
import type { Goals } from '../../../ports/goals.ts'
import type { StepCost } from '../../../ports/machine.ts'

/** How far a preflight has come, as a shared word counts: `load` is ours, the rest the module's. */
export const STAGES = ['load', 'import', 'make', 'reset', 'step', 'check', 'build', 'pass'] as const

export type Stage = (typeof STAGES)[number]

/** The shared words: the index in STAGES, and a count of the environment's calls. */
export const STAGE = 0
export const CALLS = 1
export const PREFLIGHT_WORDS = 2

/** The preflight's thread is in this stage from now on. */
export function enter(stage: Int32Array, name: Stage): void {
  Atomics.store(stage, STAGE, STAGES.indexOf(name))
}

export type SurveyJob = Omit<Surveying, 'nowMs'>

export interface Preflight {
  readonly id: string
  /** Sentences; empty: none was found. */
  readonly problems: readonly string[]
  /** Whether it gives action masks. */
  readonly masked: boolean
  /** Of a game in turns in which nothing is wrong. */
  readonly players?: 2
  readonly goals?: Goals
  /** Milliseconds of one step, of a preflight that made some and is not full. */
  readonly stepMs?: number
  /** Of the same preflight. */
  readonly cost?: StepCost | null
  /** Whether its instances can save their state; of the same preflight. */
  readonly saves?: boolean
  /** What random actions led to; of a full preflight that could step. Means are null where no episode ended; in a game the return is player 0's. */
  readonly seen?: {
    readonly stepMs: number
    readonly episodes: number
    readonly returnMean: number | null
    readonly lengthMean: number | null
  }
  /** What deserves a word though nothing is wrong. */
  readonly advice?: readonly string[]
}
