/**
 * The interface between the scheduler of averaging rounds (rounds.ts) and the two averaging rules, and helpers that both rules use. With
 * one rule (changes/), peers gossip quantised parameter deltas. With the other (snapshots/), they average whole copies of their parameters.
 */

import type { MixedMoments } from '../../average/moments.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Normaliser } from '../../ports/replica.ts'
import type { PeerContext } from '../membership/context.ts'
import type { RemotePeer } from '../membership/remote-peers.ts'
import type { Beside } from './beside.ts'
import { RATE_MEMORY_ROUNDS } from './limits.ts'
import type { NewSamples } from './new-samples.ts'

export interface Rule {
  /**
   * The length of a round: at least `updates` gradient updates and at least `leastMs`. After `patienceMs`, the round ends even without
   * those updates. `stretch` multiplies all three values.
   */
  pace(): { readonly updates: number; readonly leastMs: number; readonly stretch?: number; readonly patienceMs?: number | undefined }
  /** Ends a round. If it throws, only this round fails. */
  round(options: RoundOptions): Promise<void>
  /** Averages with the snapshots that have arrived so far, in the middle of a round. */
  readonly takeIn?: (() => Promise<void>) | undefined
  /** Takes the place of `round` if there is no other peer, if all others are in this peer's group, or if this peer is far behind them. */
  skip(reason: 'alone' | 'grouped' | 'behind'): Promise<void> | undefined
}

export interface RuleContext extends PeerContext {
  /** The least time between two rounds. */
  readonly minPeriodMs: number
  /**
   * True if a simulation or another caller starts all peers' rounds in lock step. All peers are then equally fast, and rounds take no time.
   */
  readonly isLockStep: boolean
  /** Removes the samples that this peer has already counted from other peers' normaliser statistics. */
  readonly samples: NewSamples
  /** False if the peer `id` has left, gone silent, or been muted for misbehaving. */
  readonly isThere: (id: PeerId) => boolean
  /** The group with which this peer averages gradients. Null if this peer cannot join a group. */
  readonly beside: () => Beside | null
  /** The number of rounds that this peer has made. */
  readonly rounds: () => number
}

/** Options for a round in lock step, where a caller such as a simulation starts the peers' rounds itself. Otherwise both are absent. */
export interface RoundOptions {
  /** The only peer to average with; the partner rule's choice when absent. */
  readonly partner?: PeerId
  /**
   * Given if all peers make the round simultaneously. It resolves once every peer's snapshot has been delivered, so a strategy that
   * publishes awaits it before averaging. In a pairwise strategy, only one peer of each pair then proposes, and none falls back to other
   * partners.
   */
  readonly delivered?: () => Promise<void>
}

/** One sender's part in an averaging step. */
export interface Mixed {
  /** This peer's record of the sender. Custom strategies know the field by this name, as in `ReceivedFrame` and `Difference`. */
  readonly author: RemotePeer
  readonly normalisers: readonly Normaliser[]
  /** The number of updates that produced the sender's parameters, according to its frame. */
  readonly version: number
  /** The norm of the difference, divided by the norm of this peer's parameters. */
  readonly distance: number | null
  /** The size of the sender's frame. */
  readonly bytes: number
  readonly receivedAtMs: number
  /** The sender's optimiser moments, with the same weight as its parameters. Absent if the run does not send them. */
  readonly moments?: MixedMoments
}

/** Counts an averaging step with a sender, and emits its `mix` event. */
export function tellMixed(
  { author: remote, version, distance, bytes, receivedAtMs }: Omit<Mixed, 'normalisers' | 'moments'>,
  strategy: string,
  { remotes, clock, emit, learned, isGuest }: Pick<PeerContext, 'remotes' | 'clock' | 'emit' | 'learned' | 'isGuest'>,
): void {
  const nowMs = clock.now()
  remotes.mixed(remote, nowMs)
  if (!isGuest(remote.id)) learned.averagedWith(remote.id)
  remote.mixedBytes += bytes
  emit({
    event: 'mix',
    with: remote.id,
    strategy,
    distance,
    // The updates that the sender has made since, according to its last heartbeat.
    staleness: remote.heartbeat === null ? null : Math.max(0, remote.heartbeat.version - version),
    stalenessMs: Math.round(nowMs - receivedAtMs),
    bytes,
  })
}

/**
 * Returns a function that records the senders just `heard`, and lists all senders of the last RATE_MEMORY_ROUNDS rounds that are still
 * present.
 */
export function recentSenders({ rounds, isThere }: Pick<RuleContext, 'rounds' | 'isThere'>): (heard: readonly PeerId[]) => PeerId[] {
  const lastRounds = new Map<PeerId, number>()
  return (heard) => {
    for (const id of heard) lastRounds.set(id, rounds())
    for (const [id, round] of lastRounds) if (rounds() - round >= RATE_MEMORY_ROUNDS || !isThere(id)) lastRounds.delete(id)
    return [...lastRounds.keys()]
  }
}
