/** What the steps of a daemon's start share. `#start` in ../daemon.ts lists the steps, and each of the other files here has one or two. */

import type { PeerEvent, PeerStatus } from '../../observe/events.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import type { DaemonOverrides } from '../contract.ts'
import type { Findings } from '../findings.ts'
import type { Opener } from '../process/opening.ts'
import type { RecordKeeper } from '../record-keeper.ts'

export interface Starting extends Opener {
  /** A step replaces the settings when it learns more: from the rehearsal, the rendezvous, the data folder or the run. */
  settings: PeerSettings
  readonly overrides: DaemonOverrides
  readonly findings: Findings
  readonly record: RecordKeeper
  readonly emit: (event: PeerEvent) => void
  readonly status: () => PeerStatus
  /** Stops the daemon as its owner wishes. With `all`, the peers launched with `--hosts` are stopped too. */
  readonly end: (reason: string, all: boolean) => void
}
