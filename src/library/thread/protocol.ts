/** The messages that the library's worker thread sends to the program's thread. */

import type { PeerDaemon } from '../../daemon/contract.ts'
import type { PeerEvent, PeerStatus } from '../../observe/events.ts'
import type { SessionEvent } from '../../session/train/events.ts'

export type DaemonState = Pick<PeerDaemon, 'dataDir' | 'dashboard' | 'invitation'> & { readonly status: PeerStatus | null }

export type Notice =
  | { readonly event: PeerEvent | SessionEvent }
  /** A warning for the user, or a line of the log. */
  | { readonly remark: string }
  | { readonly state: DaemonState }
