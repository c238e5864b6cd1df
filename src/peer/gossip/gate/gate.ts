/**
 * Decides whether a message from another peer may be averaged. A gossiped parameter delta (a "change") passes these checks, in this order:
 *
 * 1. It is not this peer's own, and its sender is neither muted (trust.ts) nor over its rate limit (quota.ts).
 * 2. It decodes, fits this run's model, and is neither repeated nor very late (change.ts).
 * 3. Not too many senders share its sender's IP address (quota.ts).
 * 4. Neither its sender nor this peer is far behind in training.
 *
 * Every rejection has a code. It lowers the sender's trust score and is reported, unless the sender is not at fault, as when gossip
 * delivers messages out of order. frames.ts checks snapshots, and shares steps 1, 3 and 4.
 */

import type { PeerId, Verdict } from '../../../ports/network.ts'
import type { Change } from '../../../wire/change.ts'
import type { PeerContext } from '../../membership/context.ts'
import type { RemotePeer } from '../../membership/remote-peers.ts'
import { type BlockCounts, openChange, withChange } from './change.ts'
import { FrameRates, MixQuota } from './quota.ts'

export interface Refused {
  readonly ok: false
  readonly code: string
  /** Tells the network how to treat the neighbour that delivered the message. */
  readonly verdict: Exclude<Verdict, 'accept'>
}

export interface GateOptions extends PeerContext {
  /** Applies the quota of senders per IP address to trusted peers, and to private and loopback addresses too. */
  readonly strictQuotas: boolean
  /** True if a simulation or another caller starts all peers' rounds itself. Rounds then take no time, so byte rates are not limited. */
  readonly isLockStep: boolean
  /** Called for the sender of each accepted message, which proves that it is in the run even before its first heartbeat arrives. */
  readonly onHeard: (remote: RemotePeer) => void
  readonly catchUp: CatchingUp | null
}

/** The part of joining/catch-up.ts that keeps a peer whose training is far behind from averaging its stale parameters into the others'. */
export interface CatchingUp {
  /** True while this peer does not average, because it is about to download a more advanced peer's parameters. */
  readonly isWaiting: boolean
  /** Whether to ignore a message. `version` is its sender's update count, and `isExchange` is true in a pairwise exchange of weights. */
  ignores(id: PeerId, message: Pick<Change, 'version' | 'incarnation'>, isExchange: boolean): boolean
}

export class Gate {
  readonly #options: GateOptions
  readonly #rates = new FrameRates()
  readonly #quota: MixQuota

  constructor(options: GateOptions) {
    this.#options = options
    this.#quota = MixQuota.over(options.network, options.strictQuotas)
  }

  /**
   * Validates a gossiped parameter delta. Deltas are additive, so one that arrives out of order is accepted, unless it is repeated or very
   * late.
   */
  receiveChange(id: PeerId, bytes: Uint8Array, blocks: BlockCounts): Refused | { ok: true; remote: RemotePeer; change: Change } {
    const remote = this.hear(id, bytes)
    if ('ok' in remote) return remote
    const change = openChange(bytes, blocks, this.#options.run)
    if (change === null) return this.refuse(remote, 'bad_change', 'reject')
    const order = withChange(remote.change, change)
    if (order === null) return this.late()
    if (!this.admits(id)) return this.refuse(remote, 'quota', 'ignore')
    remote.change = order
    if (!remote.heartbeat?.leaving || change.incarnation > remote.heartbeat.incarnation) this.met(remote)
    const isExchange = false
    return this.isBehind(remote, change, isExchange) ? this.late() : { ok: true, remote, change }
  }

  /** Step 1: returns the record of a gossiped message's sender, or the reason not to read the message. */
  hear(id: PeerId, bytes: Uint8Array): RemotePeer | Refused {
    const { network, remotes, clock, isLockStep } = this.#options
    const nowMs = clock.now()
    if (id === network.id) return { ok: false, code: 'own', verdict: 'ignore' }
    const remote = remotes.hear(id, nowMs)
    if (remotes.isMuted(remote, nowMs)) return { ok: false, code: 'muted', verdict: 'ignore' }
    const over = isLockStep ? null : this.#rates.over(id, bytes.length, nowMs)
    if (over === 'total') return this.refuse(remote, 'rate_limited_total', 'ignore')
    return over === null ? remote : this.refuse(remote, 'rate_limited', over)
  }

  /** Whether the quota per IP address allows data from this sender. If so, an untrusted sender now occupies one of its address's slots. */
  admits(id: PeerId): boolean {
    const { isGuest, strictQuotas, clock } = this.#options
    return !(strictQuotas || isGuest(id)) || this.#quota.admit(id, clock.now())
  }

  /** Call this for the sender of a valid message. */
  met(remote: RemotePeer): void {
    this.#options.onHeard(remote)
  }

  /** Whether the sender of a valid message, or this peer, is so far behind in training that the message must be ignored. */
  isBehind(remote: RemotePeer, message: Pick<Change, 'version' | 'incarnation'>, isExchange: boolean): boolean {
    return this.#options.catchUp?.ignores(remote.id, message, isExchange) === true
  }

  /** Ignores a message without penalising its sender. */
  late(): Refused {
    this.#options.remotes.late++
    return { ok: false, code: 'late', verdict: 'ignore' }
  }

  refuse({ id }: RemotePeer, code: string, verdict: Refused['verdict']): Refused {
    this.#options.refuse(id, code)
    return { ok: false, code, verdict }
  }
}
