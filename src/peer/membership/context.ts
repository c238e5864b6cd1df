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
import type { Learned } from './learned.ts'
import type { RemotePeers } from './remote-peers.ts'
import type { TrustedPeers } from './trusted.ts'

export interface PeerContext extends PeerPorts {
  /** Runs operations on whole models, in a helper thread if they are large. */
  readonly compute: Compute
  readonly run: Run
  readonly learner: Learner
  /** Takes copies of the learner's parameters. */
  readonly snapshots: Snapshots
  /** Counts the environment steps that this peer's model has learned from, including other peers'. */
  readonly learned: Learned
  /** This peer's record of each other peer. */
  readonly remotes: RemotePeers
  readonly trusted: TrustedPeers
  readonly isGuest: (id: PeerId) => boolean
  /** A number that rises each time this peer restarts. */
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
