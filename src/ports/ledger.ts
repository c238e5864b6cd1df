/**
 * The ledger is what has happened in a run. Every peer holds a copy, wire/ledger merges the copies, and observe/run-description.ts turns one
 * into what every view shows. All values are plain JSON. A peer's `incarnation` rises each time it restarts.
 */
import type { HostRow } from './hosts.ts'
import type { Horizon } from './learner-settings.ts'
import type { PeerId } from './network.ts'

export interface Ledger {
  /** Null until a peer has written terms, or has heard them. */
  readonly terms: Terms | null
  readonly trusted: Entries
  /** What untrusted peers claim. A claim is shown, but moves no budget, no schedule and no other entry. */
  readonly guests: Entries
}

/** The `--until` of a run. */
export interface Budget {
  readonly kind: string
  readonly steps?: number | undefined
  readonly total?: number | undefined
  readonly minutes?: number | undefined
}

/** What the user asked of the run at the latest start of its creator. */
export interface Terms {
  readonly incarnation: number
  /** The run's creator, or null if the terms do not name it. */
  readonly by: PeerId | null
  readonly budget: Budget | null
  /** The end of the schedules, if the run was continued with another budget than its first. */
  readonly horizon: Horizon | null
  /** The reason with which the run has reached its budget or goal. */
  readonly ended: string | null
}

export interface Entries {
  readonly byPeer: Readonly<Record<PeerId, Entry>>
  /** The peers that have left and no longer have an entry, because there were too many. None of them made more than `mostSteps`. */
  readonly summed: { readonly peers: number; readonly steps: number; readonly mostSteps: number }
}

/** What one peer has said about itself. The four numbers never fall. */
export interface Entry {
  /** The peer's environment steps, including those that it lost in crashes. */
  readonly steps: number
  /** How long the peer had trained at its last report. */
  readonly seconds: number
  /** How long the run had trained at that report, as far as the peer knew. */
  readonly runSeconds: number
  /** The peer's highest speed while no other peer trained, or 0. */
  readonly aloneStepsPerSecond: number
  readonly name: { readonly incarnation: number; readonly text: string } | null
  readonly heartbeat: Heartbeat | null
  /** Null if only the peer's heartbeats or a record of it are known. */
  readonly report: Report | null
}

/** Orders the messages of one kind that a peer has sent. `clockMs` is that peer's monotonic clock, or else rises with each message. */
interface Sent {
  readonly incarnation: number
  readonly clockMs: number
}

export const ENTRY_STATES = ['running', 'paused', 'observing', 'left'] as const

/** The figures of a peer's last heartbeat. */
export interface Heartbeat extends Sent {
  readonly state: (typeof ENTRY_STATES)[number]
  readonly stepsPerSecond: number | null
  readonly returnMean: number | null
}

/** The figures that heartbeats lack. A peer sends them when one changes in kind, and otherwise rarely. */
export interface Report extends Sent {
  readonly isTraining: boolean
  readonly successRate: number | null
  /** The peer's own step count in its newest checkpoint. */
  readonly savedSteps: number | null
  /** The mean speed that the fastest peer would have had alone, as this peer has estimated it beside the others. */
  readonly fastestStepsPerSecond: number | null
  /** The time until the peer's `--until minutes` is reached. */
  readonly secondsLeft: number | null
  readonly warnings: readonly StandingWarning[]
  /** The latest spans in which the peer has trained. */
  readonly spans: readonly Span[]
}

/** A span of time in seconds, on a clock that connected peers share (peer/ledger/timeline.ts). */
export type Span = readonly [start: number, length: number]

/** A warning whose cause has not ended. `steps` is the peer's own count when the warning began. */
export interface StandingWarning {
  readonly code: string
  readonly steps: number
}

/** A copy of the ledger, with the peers that its holder hears now. The ledger alone cannot tell a running peer from a killed one. */
export interface HeldLedger {
  readonly ledger: Ledger
  readonly heard: readonly PeerId[]
}

/** What a run's hosts have just answered: the state of the peers that were launched there, and their ledgers. */
export interface HostAnswers {
  readonly rows: readonly HostRow[]
  readonly ledgers: readonly HeldLedger[]
}

/** A run as a whole, the same from any of its peers. */
export interface RunDescription {
  /** The steps of all peers, guests' claims included, and those of the trusted peers, which a total budget counts. */
  readonly steps: number
  readonly trustedSteps: number
  /** The time in which at least one peer trained. */
  readonly seconds: number
  /** Null while no peer trains. */
  readonly stepsPerSecond: number | null
  /** The time until the budget is spent at the present speed. Null without a budget or a speed. */
  readonly secondsLeft: number | null
  /** The means over the running peers. If none is running, each peer counts by its steps. */
  readonly returnMean: number | null
  readonly successRate: number | null
  /** The speed of the fastest peer alone. Null if only one peer has trained, or if no speed alone is known. */
  readonly aloneStepsPerSecond: number | null
  readonly budget: Budget | null
  readonly ended: string | null
  /** How many peers have made steps, including those that `peers` does not list. */
  readonly peerCount: number
  /** The peers that train, have trained or were launched: running ones first, and then by their names. */
  readonly peers: readonly PeerDescription[]
}

export interface PeerDescription {
  /** Null for a launched peer that has not joined. */
  readonly id: PeerId | null
  readonly name: string | null
  /** False for a guest, whose figures are its own claims. */
  readonly trusted: boolean
  /** `unknown` means that neither the peer nor its host can be reached. `frozen` means that the host answers but the peer does not. */
  readonly state: 'running' | 'paused' | 'frozen' | 'finished' | 'failed' | 'unknown'
  readonly steps: number
  /** Null if no report of the peer is known. */
  readonly seconds: number | null
  readonly stepsPerSecond: number | null
  readonly returnMean: number | null
  readonly successRate: number | null
  readonly savedSteps: number | null
  readonly warnings: readonly (StandingWarning & { readonly message: string })[]
}
