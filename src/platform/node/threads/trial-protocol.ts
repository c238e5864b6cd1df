/** What a trial's thread is told and answers. */
import type { Survey, Surveying } from '../../../envs/module/survey.ts'
import type { NetworkSpec, OwnModule } from '../../../ports/learner.ts'
import type { PlainError } from './thread-errors.ts'

/** How far a trial has come, as a shared word counts: `load` is ours, the rest the module's. */
export const STAGES = ['load', 'import', 'make', 'reset', 'step', 'check', 'build', 'pass'] as const

export type Stage = (typeof STAGES)[number]

/** The shared words: the index in STAGES, and a count of the environment's calls. */
export const STAGE = 0
export const CALLS = 1
export const TRIAL_WORDS = 2

/** The trial's thread is in this stage from now on. */
export function enter(stage: Int32Array, name: Stage): void {
  Atomics.store(stage, STAGE, STAGES.indexOf(name))
}

export type SurveyJob = Omit<Surveying, 'nowMs'>

export interface TrialData {
  /** As --env has it: a module, a task in Python, or an id. */
  readonly path: string
  /** What the environment is made with. */
  readonly options: Readonly<Record<string, unknown>>
  /** `try`: whether it can be learned in; `examine`: everything that is wrong, in so many `instances` at most. */
  readonly job:
    | { readonly kind: 'try' }
    | { readonly kind: 'examine'; readonly instances?: number }
    | ({ readonly kind: 'survey' } & SurveyJob)
  /** TRIAL_WORDS words. */
  readonly stage: Int32Array
}

export interface Trial {
  readonly id: string
  /** Sentences; empty: none was found. */
  readonly problems: readonly string[]
  /** Whether it gives action masks. */
  readonly masked: boolean
  /** Milliseconds of one step, of a trial that made some and is not full. */
  readonly stepMs?: number
  /** What random actions led to; of a full trial that could step. Means are null where no episode ended. */
  readonly seen?: {
    readonly stepMs: number
    readonly episodes: number
    readonly returnMean: number | null
    readonly lengthMean: number | null
  }
  /** What deserves a word though nothing is wrong. */
  readonly advice?: readonly string[]
}

export type TrialReply = Trial | Survey | { readonly error: PlainError }

export interface NetworkTrialData {
  readonly module: OwnModule
  /** null: only import it. `like`: a network with the inputs and outputs that are needed; `seed`: of the weights. */
  readonly job: { readonly like: NetworkSpec; readonly seed: number } | null
  readonly stage: Int32Array
}

export type NetworkTrialReply = { readonly network: NetworkSpec | null } | { readonly error: PlainError }
