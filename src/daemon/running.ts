/** What the parts of a daemon receive once its peer exists. Each part pushes its clean-up step to `closers`. */

import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import type { Keeper } from '../peer/keeper.ts'
import type { PeerPorts } from '../peer/run/run.ts'
import type { PeerSettings } from '../settings/settings.ts'
import type { AccessControl } from './control/keeping-out.ts'
import type { TrainingFiles } from './files/training-files.ts'
import type { Closers } from './process/closers.ts'

export interface Running extends AccessControl {
  readonly settings: PeerSettings
  readonly dataDir: string
  readonly ports: PeerPorts
  readonly keeper: Keeper
  readonly files: Pick<TrainingFiles, 'emptied' | 'around'>
  readonly closers: Closers
  readonly status: () => PeerStatus
  readonly on: (listener: (event: PeerEvent) => void) => () => void
  readonly emit: (event: PeerEvent) => void
  readonly warn: (code: string, message: string) => void
  /** Stops the daemon. With `all`, the peers launched with `--hosts` are stopped too. */
  readonly end: (reason: string, all: boolean) => void
}
