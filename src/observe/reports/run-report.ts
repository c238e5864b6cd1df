/** The contents of a run's report as plain values, gathered from whichever sources exist. */
import type { RunDescription } from '../../ports/ledger.ts'
import type { RunSummary } from '../../ports/summary.ts'
import type { Figure } from '../figure.ts'
import type { RunRecord } from './run-record.ts'

export interface ReportedCheckpoint {
  readonly name: string
  readonly best: boolean
  /** Why the checkpoint cannot be used, or null if it is intact. If it is set, `facts` is null. */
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

/** The facts that are saved with the weights, and so are known even if the run's history was not recorded. */
export interface ReplicaFacts {
  readonly run: string
  readonly peer: string | null
  readonly steps: number
  readonly updates: number | null
  readonly version: number
  readonly returnMean: number | null
}

/** An animation of one episode that the policy played at one stage of training. */
export interface Film {
  readonly stage: 'Beginning' | 'Middle' | 'End' | 'Best'
  /** The number of steps for which the policy had been trained. */
  readonly trainedSteps: number
  readonly episode: { readonly episodeReturn: number; readonly steps: number; readonly isOver: boolean }
  readonly gif: Uint8Array
}

export interface Playing {
  readonly films: readonly Film[]
  /** Whether the actions were sampled. */
  readonly sampled?: boolean
  /** Sentences that say why animations are missing, and how the environment differs from training. */
  readonly notes: readonly string[]
}

/** A peer's own record. `secondsOf` converts its times to those of the report's record. */
export interface PeerHistory {
  readonly id: string
  readonly name: string | undefined
  readonly record: RunRecord
  readonly secondsOf: (seconds: number) => number
}

export interface RunReport {
  /** The data folder or file, with `~` for the user's home. */
  readonly path: string
  /** Such as "CartPole-v1 with a2c". */
  readonly title: string
  /** The name that the run's creator gave it, or null if that is unknown. */
  readonly name: string | null
  /** Whether a daemon holds the data folder. */
  readonly running: boolean
  /** What the run has achieved so far. */
  readonly summary?: RunSummary | undefined
  /** The score that a comparison gave the run's policy. It takes the place of the summary's return. */
  readonly score?: Figure & { readonly successRate?: number }
  /** Absent in the report of a single file. */
  readonly wholeRun?: RunDescription | undefined
  readonly replica: ReplicaFacts
  readonly record: RunRecord | null
  /** The other records of the run that the data folder holds: those of its hosts, or of their launcher. */
  readonly others?: readonly PeerHistory[]
  readonly checkpoints: readonly ReportedCheckpoint[]
  readonly manifest: unknown
  readonly settings: unknown
  /** What the page lacks and why, in sentences. */
  readonly missing: readonly string[]
  /** The meaning of each statistic, by name. */
  readonly meanings: Readonly<Record<string, string>>
  /** The version of Grapevine that made the page. `unixSeconds` is when it did. */
  readonly version: string
  readonly unixSeconds: number
}
