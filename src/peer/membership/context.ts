/**
 * The context that all parts of a peer share: its ports (network, clock, storage and so on), its run, what it knows about other peers, and
 * callbacks for reporting.
 */

import type { PeerEvent } from '../../observe/events.ts'
import type { Learner } from '../../ports/learner.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Compute } from '../../ports/workers.ts'
import type { PeerPorts, Run } from '../run/run.ts'
import type { Snapshots } from '../run/snapshots.ts'
import type { Authors } from './authors.ts'
import type { Learned } from './learned.ts'
import type { TrustedPeers } from './trusted.ts'

export interface PeerContext extends PeerPorts {
  readonly compute: Compute
  readonly run: Run
  readonly learner: Learner
  readonly snapshots: Snapshots
  readonly learned: Learned
  readonly authors: Authors
  readonly trusted: TrustedPeers
  readonly isGuest: (id: PeerId) => boolean
  readonly incarnation: number
  /** Whether this peer follows the run without learning. */
  readonly observing: boolean
  /** Aborts when the peer stops. */
  readonly signal: AbortSignal
  readonly emit: (event: PeerEvent) => void
  /** Reports an invalid message from `peer`, and lowers that peer's trust score. */
  readonly refuse: (peer: PeerId, code: string) => void
  /** Reports an error from a background task. */
  readonly onFailure: (error: unknown) => void
}
