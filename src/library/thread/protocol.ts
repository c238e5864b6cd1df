/** What the library's thread sends to the program. */

import type { PeerDaemon } from '../../daemon/contract.ts'
import type { PeerEvent, PeerStatus } from '../../observe/events.ts'
import type { SessionEvent } from '../../session/train/events.ts'

export type DaemonState = Pick<PeerDaemon, 'dataDir' | 'dashboard' | 'invitation'> & { readonly status: PeerStatus | null }

export type Notice =
  | { readonly event: PeerEvent | SessionEvent }
  /** What the user must be told, or a line of the log. */
  | { readonly remark: string }
  | { readonly state: DaemonState }
