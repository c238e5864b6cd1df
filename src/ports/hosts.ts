/** What is known of the peers that `--hosts` launched. Plain JSON. */

/** One kind of exception of a peer's environment. */
export interface Raised {
  /** The peer's warning or error. */
  readonly message: string
  /** In lines; null: there is none, as after a crash or a hang. */
  readonly traceback: string | null
}

/** A launched peer, as its host reports it. */
export interface HostPeer {
  readonly name: string
  /** Its data folder on the host. */
  readonly folder: string
  /** null: it has not joined the run. */
  readonly id: string | null
  readonly state: 'starting' | 'running' | 'stopped' | 'failed'
  readonly steps: number
  readonly returnMean: number | null
  /** Why it stopped or failed. */
  readonly cause: string | null
  /** Since it was last started. */
  readonly exceptions: readonly Raised[]
}

/** One host of a run, as `--json` gives it. */
export interface HostStanding {
  readonly host: string
  readonly peers: readonly HostPeer[]
  /** Why the last launcher could not start peers there. */
  readonly failure: string | null
  /** Why it could not be asked now; null: the answer is up to date. */
  readonly problem: string | null
  /** With a problem, the age of what is used instead; null: nothing is known. */
  readonly ageSeconds: number | null
}

/** A launched peer in its launcher's table. */
export interface HostRow {
  readonly name: string
  /** null: it has not come into the run. */
  readonly id: string | null
  readonly state: 'connecting' | 'installing' | 'copying' | 'checking' | 'starting' | 'running' | 'stopped' | 'failed'
  /** Why it failed. */
  readonly cause?: string | undefined
}

export function hasEnded({ state }: Pick<HostRow, 'state'>): boolean {
  return state === 'stopped' || state === 'failed'
}
