/**
 * The lifecycle of a way of cooperating with other peers, such as parameter averaging, gradient averaging or shared experience. A peer
 * calls `start`, `run` and `arrive` in this order, and stops the way by aborting its context's signal.
 *
 * `view()` lists the live peers, including this one. `admits` applies the quota of senders per IP address.
 */

import type { Facts } from '../cooperation/types.ts'
import type { PeerStatus } from '../observe/events.ts'
import type { PeerId } from '../ports/network.ts'
import type { GainMeter } from './gain.ts'
import type { Averaging } from './gossip/averaging.ts'
import type { PeerContext } from './membership/context.ts'
import type { Membership } from './membership/membership.ts'

/** The context of a way of cooperating. Every way runs alongside parameter averaging, and shares its list of peers. */
export interface CooperationContext extends PeerContext, Pick<Averaging, 'view' | 'admits'> {
  readonly membership: Membership
  readonly gain: GainMeter
  /** False if the user has turned off gradient averaging for this peer. */
  readonly averagesGradients: boolean
  /** The least time between two averaging rounds. */
  readonly minPeriodMs: number
  /** True if a simulator runs the peers in lock step. `run` is then not called, and the simulator triggers each exchange. */
  readonly isLockStep: boolean
}

export interface CooperationMode {
  /** Starts serving other peers' requests. */
  start?(): void
  /** Runs the background loop until the peer stops. */
  run?(): Promise<void>
  /** Does any setup that must finish before training begins. `source` is the peer whose weights this one copied. */
  arrive?(source: PeerId | undefined): Promise<void>
  /** Called when another peer becomes alive. */
  onAlive?(): void
  /** The facts that `chooseCooperation` needs to decide whether this peer currently uses this way. */
  facts?(): Facts
  counters?(): Readonly<Record<string, number>>
  /** The fields that this way adds to the peer's status. */
  status?(): Partial<PeerStatus>
}
