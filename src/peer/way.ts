/** The lifecycle of a way of cooperating. A peer calls `start`, `run` and `arrive` in this order, and stops a way by its context's signal. */

import type { Facts } from '../cooperation/types.ts'
import type { PeerStatus } from '../observe/events.ts'
import type { PeerId } from '../ports/network.ts'
import type { Averaging } from './averaging/averaging.ts'
import type { PeerContext } from './membership/context.ts'
import type { Membership } from './membership/membership.ts'
import type { Turns } from './turns.ts'

/** Every other way runs beside averaging, and shares its view of the peers. */
export interface WayContext extends PeerContext, Pick<Averaging, 'scaler' | 'view' | 'admits'> {
  readonly membership: Membership
  readonly turns: Turns
  /** False: the user has turned gradient averaging off for this peer. */
  readonly averagesGradients: boolean
  /** The least time between two averaging rounds. */
  readonly minPeriodMs: number
  /** Lock step: `run` is not called, and the simulator makes each exchange. */
  readonly driven: boolean
}

export interface Way {
  /** Answers other peers from now on. */
  start?(): void
  /** Works at its own pace until the peer stops. */
  run?(): Promise<void>
  /** Learning begins when this resolves. `source`: the peer whose weights this one copied. */
  arrive?(source: PeerId | undefined): Promise<void>
  /** Another peer has become alive. */
  onAlive?(): void
  /** What `chooseCooperation` needs to say whether this peer takes part at present. */
  facts?(): Facts
  counters?(): Readonly<Record<string, number>>
  /** Its fields of the peer's status. */
  status?(): Partial<PeerStatus>
}
