/** What the command line, the launcher and the library see of a daemon. */

import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import type { DataFolder } from '../platform/node/data-folder.ts'
import type { ProgramLink } from '../platform/node/program/link.ts'
import type { HostRow } from '../ports/hosts.ts'
import type { Log } from '../ports/log.ts'
import type { Dashboard } from './dashboard.ts'

/** One peer of a run as a program holds it. It starts once and stops once. */
export interface PeerDaemon {
  /** Resolves when the peer learns (or holds, waiting for others); rejects with a GrapevineError that says why not, or with the reason of `signal`. */
  start(signal?: AbortSignal): Promise<void>
  stop(reason?: string): Promise<void>
  /** The returned function unsubscribes. */
  on(listener: (event: PeerEvent) => void): () => void
  /** What happens from now on, for `for await`; ends when the peer has stopped. */
  readonly events: AsyncIterable<PeerEvent>
  status(): PeerStatus
  /** Settles once everything is undone: resolves when `until` was reached or `stop` was called, rejects when the learner failed for good. */
  readonly finished: Promise<{ readonly reason: string }>
  /** The folder in use; null before it is open. */
  readonly dataDir: string | null
  /** The file there that `set_attr` writes, once there is a run. */
  readonly attributesName?: string | undefined
  /** null without one. */
  readonly dashboard: Dashboard | null
  /** The link with which a browser takes part, with the key of a private swarm; absent or null: none can. */
  readonly tabLink?: string | null
  /**
   * The invite token, with the run's secret where this peer has it, and with a swarm key that came in a token: whoever joins with it is trusted.
   * Absent or null: it does not run, or listens nowhere.
   */
  readonly invitation?: string | null
}

export interface DaemonOverrides {
  readonly log?: Log
  /** The data folder, if the owner has opened it; the daemon releases it. */
  readonly folder?: DataFolder | undefined
  /** The peers that the owner launches. */
  readonly launched?: () => readonly HostRow[]
  /** To the user's program, where the owner has connected it. The owner then also follows its end, and closes it. */
  readonly link?: ProgramLink | undefined
  /** Called in the place of `stop` when a goal is reached or a command asks for it. `all`: peers that were launched are meant too. */
  readonly end?: (reason: string, all: boolean) => void
  /** For a launcher: each launched peer makes this many steps beyond its own checkpoint, in place of the launcher's limit of steps. */
  readonly moreSteps?: number | undefined
  /** Is given a function that adds the owner's own events to the run's record. */
  readonly shown?: (record: (event: PeerEvent) => void) => void
}
