/**
 * What a strategy is: how one peer averages with others, once a round. Other files decide when a round comes (rounds.ts), what a received frame must
 * be (gate/gate.ts) and how far the snapshots of strangers may move this peer (clip.ts).
 *
 *     const strategy = { name: 'mine', rules: ['all'], start: (context) => ({ round: async () => { ... context.apply(delta, [...]) }, counters: () => ({}) }) }
 *
 * `start` may subscribe and serve; everything ends when `context.signal` aborts.
 */
import type { RobustRule } from '../../../average/combine.ts'
import type { PeerId } from '../../../ports/network.ts'
import type { Clip } from '../clip.ts'
import type { LedgerEntry } from '../exchange/ledger.ts'
import type { ReceivedFrame, VerifyOptions } from '../gate/gate.ts'
import type { Mixed } from '../mixing.ts'
import type { FrameContext, OwnFrame } from '../own-frames.ts'
import type { Mass } from './push-sum-mass.ts'

/** One way of averaging, by name. */
export interface Strategy {
  readonly name: string
  /** Partner rules that it goes by, its default first; or that the manifest names one peer in a rule's place. */
  readonly rules: readonly string[] | 'a peer'
  /** null: this strategy has no rounds. */
  start(context: StrategyContext): RunningStrategy | null
}

/** A strategy at work in one peer. */
export interface RunningStrategy {
  /** One round; resolves when it is over. A throw ends this round and no other. */
  round(options: RoundOptions): Promise<void>
  /** Mixes what came since, within a round; absent: all waits for the next round. Not called in lock step. */
  takeIn?(): Promise<void>
  counters(): Readonly<Record<string, number>>
  /** Exchanges that are not settled, or never were. */
  ledger?(): readonly LedgerEntry[]
  /** Where push-sum's weight is. */
  mass?(): Mass
}

/** Of a round that a caller drives in lock step; both absent otherwise. */
export interface RoundOptions {
  /** The only peer to average with; the partner rule's choice when absent. */
  readonly partner?: PeerId
  /**
   * Given where all peers make the round at once. Strategies that publish await it between publishing and mixing: it resolves when the publications
   * of all peers have arrived. Of each pair one peer proposes, and none falls back to others.
   */
  readonly delivered?: () => Promise<void>
}

type SharedWithStrategies =
  | ('network' | 'clock' | 'random' | 'compute' | 'learner' | 'authors' | 'run' | 'codec' | 'frameBytes')
  | ('incarnation' | 'signal' | 'onFailure')

/** What a strategy works with: the peer's ports, the run, and the steps of a round that are the same for all strategies. */
export interface StrategyContext extends Pick<FrameContext, SharedWithStrategies> {
  /** The manifest's partner rule, or the peer that it names. */
  readonly rule: string
  /** Simulations ask for the deltas of what never settles, to compare them with the drift. */
  readonly keepDeltas: boolean
  readonly clip: Clip
  readonly robust: RobustRule
  /** All peers that take part and are there, this one included, sorted. */
  view(): readonly PeerId[]
  /** Is it in rounds with a common start with this peer? Then there is nothing to average with it. */
  isMate(peer: PeerId): boolean
  /** Whether this peer learns from the same rollouts as that one at present, and so makes the same updates, many between two rounds. */
  poolsWith(peer: PeerId): boolean
  /** Own rounds so far, this one included. */
  epoch(): number
  /** The rule's choice for this round; null: none. `mutual`: where both have the same view and epoch, that peer's choice is this one. */
  partner(): { readonly id: PeerId; readonly mutual: boolean } | null
  /** A new snapshot, after every earlier delta was applied, encoded. `epoch`: the round that it belongs to; the own one when absent. */
  ownFrame(epoch?: number): Promise<OwnFrame>
  /** Passes a received frame through the gate (gate.ts); a refused one is counted and told. */
  receive(author: PeerId, bytes: Uint8Array): ReceivedFrame
  /** The same for a frame that was asked for, of any size. `anyOrder`: also one that is older than the newest of its author. */
  verify(author: PeerId, bytes: Uint8Array, options?: VerifyOptions): Promise<ReceivedFrame>
  /** Has a frame that is offered the length of this run's? If not, that is refused. */
  expects(peer: PeerId, frameBytes: number): boolean
  /** Counts against a peer, and tells, what is wrong with a message of its own. */
  refuse(peer: PeerId, code: string): void
  /** A partner did not answer, or could not be connected to. */
  unreached(peer: PeerId): void
  /** Adds `delta` to the replica and takes in what came along with it: normalisers, counts, one `mix` event for each author. `within` a round: see takeIn. */
  apply(delta: Float32Array, own: OwnFrame, mixed: readonly Mixed[], within?: boolean): Promise<void>
}
