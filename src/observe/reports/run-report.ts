/** What a report tells of a run: plain values, gathered from whatever there is. */
import type { RunRecord } from './run-record.ts'

export interface ReportedCheckpoint {
  readonly name: string
  readonly best: boolean
  /** Why it cannot be used; null: it is whole. The rest is null then. */
  readonly problem: string | null
  readonly facts: {
    readonly savedAtUnixSeconds: number
    readonly incarnation: number
    readonly version: number
    readonly steps: number
    readonly returnMean: number | null
    readonly evaluation: { readonly mean: number; readonly episodes: number } | null
  } | null
  readonly bytes: number
}

/** What is known from a replica alone, where there is no record. */
export interface ReplicaFacts {
  readonly run: string
  readonly peer: string | null
  readonly steps: number
  readonly updates: number | null
  readonly version: number
  readonly returnMean: number | null
}

/** One episode of the policy at one stage of training. */
export interface Film {
  readonly stage: 'Beginning' | 'Middle' | 'End'
  /** Of training, behind the policy. */
  readonly trainedSteps: number
  readonly episode: { readonly episodeReturn: number; readonly steps: number; readonly isOver: boolean }
  readonly gif: Uint8Array
}

export interface Playing {
  readonly films: readonly Film[]
  /** Why one or all are missing, and how the environment differs from training, in sentences. */
  readonly notes: readonly string[]
}

export interface RunReport {
  /** The data folder or file, with `~` for the user's home. */
  readonly path: string
  /** Such as "CartPole-v1 with a2c". */
  readonly title: string
  /** Of the run, as its creator called it; null where that is not known. */
  readonly name: string | null
  /** A daemon has the data folder open. */
  readonly running: boolean
  readonly replica: ReplicaFacts
  readonly record: RunRecord | null
  readonly checkpoints: readonly ReportedCheckpoint[]
  readonly manifest: unknown
  readonly settings: unknown
  /** What the page lacks and why, in sentences. */
  readonly missing: readonly string[]
  /** Statistics by name: what each means. */
  readonly meanings: Readonly<Record<string, string>>
  /** Of the program, and when the page was made. */
  readonly version: string
  readonly unixSeconds: number
}
