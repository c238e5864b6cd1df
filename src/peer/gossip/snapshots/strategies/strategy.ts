/**
 * The interface of an averaging strategy: what one peer does in each round. Other files decide when a round starts (rounds.ts), which
 * frames (encoded snapshots of a peer's weights) are valid (gate/frames.ts), and how far untrusted peers' snapshots may move this peer
 * (clip.ts).
 *
 *   const strategy = {
 *     name: 'mine',
 *     rules: ['all'],
 *     start: (context) => ({ round: async () => { ... context.apply(delta, own, [...]) }, counters: () => ({}) }),
 *   }
 *
 * `start` may subscribe to topics and serve protocols. Everything must end when `context.signal` aborts.
 */

import type { RobustRule } from '../../../../average/combine.ts'
import type { PeerId } from '../../../../ports/network.ts'
import type { ReceivedFrame, VerifyOptions } from '../../gate/frames.ts'
import type { Mixed, RoundOptions } from '../../rule.ts'
import type { Clip } from '../clip.ts'
import type { LedgerEntry } from '../exchange/ledger.ts'
import type { FrameContext, OwnFrame } from '../own-frames.ts'
import type { Mass } from './push-sum-mass.ts'

/** A named averaging strategy. */
export interface Strategy {
  readonly name: string
  /** The supported partner rules, with the default first. `'a peer'` means that the manifest gives a peer id instead of a rule. */
  readonly rules: readonly string[] | 'a peer'
  /** Returns null if this strategy has no rounds. */
  start(context: StrategyContext): RunningStrategy | null
}

/** A strategy that is running in one peer. */
export interface RunningStrategy {
  /** Runs one round. If it throws, only this round fails. */
  round(options: RoundOptions): Promise<void>
  /**
   * Averages with the snapshots that have arrived so far, in the middle of a round. If absent, they wait for the next round. It is not
   * called in lock step, where a simulation starts all peers' rounds at once.
   */
  takeIn?(): Promise<void>
  counters(): Readonly<Record<string, number>>
  /** The pairwise exchanges for which it is not known that both peers applied their half of the difference. */
  ledger?(): readonly LedgerEntry[]
  /** The state of this peer's push-sum weight. */
  mass?(): Mass
}

type SharedWithStrategies =
  | ('network' | 'clock' | 'random' | 'compute' | 'learner' | 'remotes' | 'run' | 'codec' | 'frameBytes')
  | ('incarnation' | 'signal' | 'onFailure')

/** What a strategy works with: the peer's ports, the run, and the steps of a round that are the same for all strategies. */
export interface StrategyContext extends Pick<FrameContext, SharedWithStrategies> {
  /** The manifest's partner rule, or the peer id that it gives instead. */
  readonly rule: string
  /** Set in simulations, which compare the deltas that only one side of an exchange applied with the drift of the swarm's mean. */
  readonly keepDeltas: boolean
  /** Gives the factors that scale down suspiciously large differences. */
  readonly clip: Clip
  /** How several senders' differences are combined, such as by their mean or their median. */
  readonly robust: RobustRule
  /** The sorted ids of all live, participating peers, including this one. */
  view(): readonly PeerId[]
  /** Whether `peer` needs no snapshots of this peer, because the two are in one synchronous group. */
  isMate(peer: PeerId): boolean
  /** The number of the current round, aligned with the other peers' round numbers. */
  epoch(): number
  /**
   * The partner that the rule assigns for this round, or null. `mutual` is true if that peer is also assigned this one, given the same view
   * and epoch.
   */
  partner(): { readonly id: PeerId; readonly mutual: boolean } | null
  /**
   * Takes and encodes a new snapshot, after all earlier deltas have been applied. `epoch` is the frame's round, by default the current one.
   */
  ownFrame(epoch?: number): Promise<OwnFrame>
  /** Validates a gossiped frame (gate/frames.ts). A rejected frame is counted and reported. */
  receive(sender: PeerId, bytes: Uint8Array): ReceivedFrame
  /** Validates a frame of any size that was fetched by request. With `anyOrder`, a frame older than the sender's newest is accepted too. */
  verify(sender: PeerId, bytes: Uint8Array, options?: VerifyOptions): Promise<ReceivedFrame>
  /** Whether an offered frame has this run's frame size. If not, the offer is counted as a rejection. */
  expects(peer: PeerId, frameBytes: number): boolean
  /** Reports an invalid message from `peer`, and lowers that peer's trust score. */
  refuse(peer: PeerId, code: string): void
  /** Reports that a partner did not respond or could not be connected to. */
  unreached(peer: PeerId): void
  /**
   * Adds `delta` to the replica, merges the senders' normaliser statistics, updates the counters, and emits one `mix` event per sender.
   * `within` is true for a step in the middle of a round (see `takeIn`).
   */
  apply(delta: Float32Array, own: OwnFrame, mixed: readonly Mixed[], within?: boolean): Promise<void>
}
