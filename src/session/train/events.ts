/** The events that a call of `train` (session.ts) reports in addition to the events of `--json`. */
import type { PeerStatus } from '../../observe/events.ts'
import type { RunSummary } from '../../ports/summary.ts'

/** Sent once, when training begins. */
export interface Ready extends Pick<PeerStatus, 'run' | 'environment' | 'algorithm' | 'steps'> {
  readonly event: 'ready'
  readonly dataDir: string
  /** The file in the data folder through which a callback changes the environment. */
  readonly attributesName: string
  readonly dashboard: string | null
  readonly invitation: string | null
  /** The keywords with which another call joins the run. */
  readonly joining: string | null
  readonly tabLink: string | null
}

/** Sent every LIVE_PERIOD_MS, and at the end. */
export interface Progress extends Pick<PeerStatus, 'steps' | 'updates' | 'episodes' | 'returnMean'> {
  readonly event: 'progress'
  readonly returnBound: PeerStatus['returnBound']
  readonly swarm: PeerStatus['swarm']
  readonly successRate: number | undefined
  readonly info: Readonly<Record<string, number>> | undefined
  readonly infoSums: Readonly<Record<string, number>> | undefined
  /** The steps that all peers together have yet to make, or null if the run has no limit on its total steps. */
  readonly totalLeft: number | null
  /** The number of `set_attr` and `env_method` calls that had taken effect when these means were computed. */
  readonly attributeCalls: number
  readonly peers: number
}

export type SessionEvent =
  | Ready
  | Progress
  /** Sent if the number of steps to train comes from the settings, such as `n_timesteps`, and not from the call's `steps`. */
  | { readonly event: 'steps'; readonly steps: number | null }
  /** Sent to Python after the rehearsal. Python answers with the plays of its check of the workers' copy, or with null. */
  | { readonly event: 'rehearsed' }
  /** Sent if the data folder could not take the last checkpoint. The run's results are then in `dataDir`. */
  | { readonly event: 'moved'; readonly dataDir: string }
  /** Text that a terminal would print. */
  | { readonly event: 'line'; readonly text: string }
  /** The export of the policy that Python's `train` returns, and that policy's summary if the daemon gave one. */
  | { readonly event: 'returned'; readonly path: string; readonly summary: RunSummary | null }
