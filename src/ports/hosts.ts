/** The status of the peers that `--hosts` launched. All values are plain JSON. */
import type { RunSummary } from './summary.ts'

/** One kind of exception that a peer's environment raised. */
export interface Raised {
  /** The peer's warning or error. */
  readonly message: string
  /** The multi-line traceback, or null if there is none, as after a crash or a hang. */
  readonly traceback: string | null
}

/** Why a launched peer failed. */
export interface Failure {
  readonly cause: string
  /** The code of the peer's error, or KILLED. */
  readonly code?: string | undefined
}

/** The code of a peer that was killed, as by a reboot, and did not fail by itself. */
export const KILLED = 'killed'

/** A launched peer, as its host reports it. */
export interface HostPeer extends Pick<Failure, 'code'> {
  readonly name: string
  /** The peer's data folder on the host. */
  readonly folder: string
  /** The peer id, or null if the peer has not joined the run. */
  readonly id: string | null
  /** `frozen` means that the peer's process exists but does not answer. A peer that was killed has `failed`. */
  readonly state: 'starting' | 'running' | 'frozen' | 'stopped' | 'failed'
  readonly steps: number
  readonly returnMean: number | null
  /** Why the peer stopped, failed or counts as frozen. */
  readonly cause: string | null
  /** The exceptions since the peer was last started. */
  readonly exceptions: readonly Raised[]
  /** The peer's summary of its results: the current one, or the final one if the peer has ended. */
  readonly summary?: RunSummary | undefined
  /** True if the user released the peer's host from the run with `stop --host`. */
  readonly givenBack?: boolean | undefined
}

/** The status of one host of a run, as printed by `--json`. */
export interface HostStatus {
  readonly host: string
  readonly peers: readonly HostPeer[]
  /** Why the most recent launcher could not start peers on this host. */
  readonly failure: string | null
  /** Why the host could not be queried just now, or null if this status is current. */
  readonly problem: string | null
  /** If there is a `problem`, the age of the stored status that is shown instead. Null if none is stored. */
  readonly ageSeconds: number | null
}

/** One row of the status table that the launching peer shows for the peers that it launched. */
export interface HostRow extends Partial<Pick<HostPeer, 'steps' | 'returnMean' | 'summary' | 'givenBack' | 'code'>> {
  readonly name: string
  /** The peer id, or null if the peer has not joined the run. */
  readonly id: string | null
  readonly state: 'connecting' | 'installing' | 'copying' | 'checking' | 'starting' | 'running' | 'frozen' | 'stopped' | 'failed'
  /** Why the peer failed or counts as frozen. */
  readonly cause?: string | undefined
}

/** The state of a whole run on hosts. It is `frozen` if all peers that have not ended are frozen. */
export type RunState = 'running' | 'frozen' | 'unknown' | 'stopped' | 'failed'

export function hasEnded({ state }: Pick<HostRow, 'state'>): boolean {
  return state === 'stopped' || state === 'failed'
}

/** The location of a run: a data folder, a checkpoint or an exported policy. */
export interface RunAt {
  readonly path: string
  /** The first digits of the run's id, or empty for the most recently saved run. */
  readonly run: string
}

export interface FetchedHosts {
  readonly hosts: readonly HostStatus[]
  /** The ids of the peers whose results in the folder are up to date. The value says whether they were fetched just now. */
  readonly current: ReadonlyMap<string, boolean>
}

/** Fetches the results of a run's hosts into its data folder. */
export type FetchHosts = (at: RunAt) => Promise<FetchedHosts>
