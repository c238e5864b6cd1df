/**
 * What the command line, the launcher and the library see of a daemon. The launcher is the part of `start --hosts` that starts peers on
 * other machines. Whichever of the three creates the daemon is its "owner".
 */

import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import type { DataFolder } from '../platform/node/data-folder.ts'
import type { ProgramLink } from '../platform/node/program/link.ts'
import type { FetchHosts, HostRow } from '../ports/hosts.ts'
import type { Log } from '../ports/log.ts'
import type { Dashboard } from './dashboard.ts'

/** One peer of a run, as a program controls it. It can be started and stopped once. */
export interface PeerDaemon {
  /**
   * Resolves when the peer is training, or is paused waiting for other peers. Rejects with a GrapevineError that says why it cannot start,
   * or with the reason of `signal`.
   */
  start(signal?: AbortSignal): Promise<void>
  stop(reason?: string): Promise<void>
  /** The returned function unsubscribes. */
  on(listener: (event: PeerEvent) => void): () => void
  /** The events from now on, for `for await`. The iteration ends when the peer has stopped. */
  readonly events: AsyncIterable<PeerEvent>
  status(): PeerStatus
  /** Settles once the peer has shut down. Resolves if `until` was reached or `stop` was called, and rejects if the peer failed. */
  readonly finished: Promise<{ readonly reason: string }>
  /** The folder in use; null before it is open. */
  readonly dataDir: string | null
  /**
   * The name of the file in the data folder through which a callback's `set_attr` calls reach the environments. Available once there
   * is a run.
   */
  readonly attributesName?: string | undefined
  /** The number of `set_attr` and `env_method` calls seen so far. The status's returns leave out episodes from before the last change. */
  readonly attributeCalls?: number | undefined
  /** The dashboard, or null if there is none. */
  readonly dashboard: Dashboard | null
  /** The link that lets a browser join, including a private swarm's key. Absent or null if browsers cannot join. */
  readonly tabLink?: string | null
  /**
   * The invite token. It includes the run's secret if this peer has it, so that whoever joins with it is trusted, and the swarm key if that
   * came from a token. Absent or null if the peer is not running or not listening.
   */
  readonly invitation?: string | null
}

export interface DaemonOverrides {
  readonly log?: Log
  /** The data folder, if the owner has opened it; the daemon releases it. */
  readonly folder?: DataFolder | undefined
  /** The peers that the owner launches. */
  readonly launched?: () => readonly HostRow[]
  /** Updates the data folder that `--init-from` names, if its run has hosts. */
  readonly fetchHosts?: FetchHosts
  /** The connection to the user's training loop, if the owner has opened it. The owner must then also watch for its end, and close it. */
  readonly link?: ProgramLink | undefined
  /** Called instead of `stop` when a goal is reached or a command asks to stop. `all` is true if launched peers should stop too. */
  readonly end?: (reason: string, all: boolean) => void
  /** For a launcher: each launched peer makes this many steps beyond its own checkpoint, in place of the launcher's limit of steps. */
  readonly moreSteps?: number | undefined
  /** Gets a sentence for the user when the daemon begins something other than training that may take seconds. */
  readonly doing?: (sentence: string) => void
  /** True if the owner will take the best policy, so that evaluations begin early. */
  readonly keepsBest?: boolean
  /** Called with a function through which the owner can add its own events to the run's record. */
  readonly shown?: (record: (event: PeerEvent) => void) => void
}
