/**
 * The interface through which the command line, the launcher and the library use a daemon. The launcher is the part of `start --hosts` that
 * starts peers on other machines. Whichever of the three creates the daemon is its "owner".
 */

import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import type { DataFolder } from '../platform/node/data-folder.ts'
import type { ProgramLink } from '../platform/node/program/link.ts'
import type { FetchHosts, HostRow } from '../ports/hosts.ts'
import type { Log } from '../ports/log.ts'
import type { PeerSettings } from '../settings/settings.ts'
import type { Dashboard } from './dashboard.ts'

/** One peer of a run, as a program controls it. It can be started and stopped once. */
export interface PeerDaemon {
  /** The settings, with what the start has added to them. */
  readonly settings?: PeerSettings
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
  /** The data folder in use, or null until it has been opened. */
  readonly dataDir: string | null
  /**
   * The name of the file in the data folder through which a callback's `set_attr` calls reach the environments. Available once there
   * is a run.
   */
  readonly attributesName?: string | undefined
  /** True while the peer has trained, and its last checkpoint has neither been written nor failed. */
  readonly owesCheckpoint?: boolean | undefined
  /** The folder that holds the last checkpoint, if the data folder could not take it. */
  readonly rescuedIn?: string | null | undefined
  /** The number of `set_attr` and `env_method` calls seen so far. The status's returns leave out episodes from before the last change. */
  readonly attributeCalls?: number | undefined
  /**
   * For a launcher: resolves once `peers` have compared their environments with the run's, or after a few seconds. A `note` event says what
   * was not compared.
   */
  untilCompared?(peers: readonly string[]): Promise<void>
  /** The dashboard, or null if there is none. */
  readonly dashboard: Dashboard | null
  /** The link that lets a browser join, including a private swarm's key. Absent or null if browsers cannot join. */
  readonly tabLink?: string | null
  /**
   * The invite token. It includes the run's secret if this peer has the secret, so that peers that join with the token are trusted. It also
   * includes the swarm key if this peer got the key from a token. Absent or null if the peer is not running or not listening.
   */
  readonly invitation?: string | null
}

export interface DaemonOverrides {
  readonly log?: Log
  /** The data folder, if the owner has already opened and locked it. The daemon releases the lock when it stops. */
  readonly folder?: DataFolder | undefined
  /** Returns the current state of the peers that the owner has launched with `--hosts`. */
  readonly launched?: () => readonly HostRow[]
  /** Fetches the latest results into the data folder that `--init-from` names, if that folder's run has peers on other machines. */
  readonly fetchHosts?: FetchHosts
  /**
   * The connection to the user's training loop, if the owner has opened it. The owner must then also notice when the loop ends, and close
   * the connection.
   */
  readonly link?: ProgramLink | undefined
  /** Called instead of `stop` when a goal is reached or a command asks to stop. `all` is true if launched peers should stop too. */
  readonly end?: (reason: string, all: boolean) => void
  /** For a launcher: the id of the stored run, if the launcher has found that its environment behaves as the run's sample does. */
  readonly comparedRun?: string | undefined
  /** For a launcher: each launched peer makes this many steps beyond its own checkpoint, in place of the launcher's limit of steps. */
  readonly moreSteps?: number | undefined
  /** Called with a sentence for the user when the daemon begins slow work before training, such as the rehearsal. */
  readonly doing?: (sentence: string) => void
  /** Called when training has reached its end, and the final evaluation begins. */
  readonly evaluating?: () => void
  /** True if the owner will load or export the run's best policy. Evaluations then begin early. */
  readonly keepsBest?: boolean
  /** The flags that `train` added by itself, of which the user is not warned. */
  readonly implied?: readonly string[]
  /** Called with a function through which the owner can add its own events to the run's record. */
  readonly shown?: (record: (event: PeerEvent) => void) => void
}
