/**
 * Applies the parameter deltas ("changes") that other peers gossip, within the limits that guard.ts sets. Each message also carries the
 * critic's last layer, which is averaged, and a "piece": a contiguous range of the sender's parameters that corrects the drift from lost
 * messages. average/changes.ts has the equations.
 *
 * The inbox keeps the replica: the starting parameters plus all changes that were sent or accepted. The learner's parameters differ from
 * the replica by the learner's own unsent updates, and by `pending`.
 */

import { addRepair, pieceGap, pieceStart, rootMeanSquare } from '../../../average/changes.ts'
import { arrayMaths } from '../../../engines/wasm/kernels/arrays.ts'
import type { PeerId } from '../../../ports/network.ts'
import type { Random } from '../../../ports/random.ts'
import type { Change, Rounded } from '../../../wire/change.ts'
import { differenceOf, type Normalised } from '../statistics.ts'
import type { Blocks } from './blocks.ts'
import { Guard, type Sender } from './guard.ts'
import { FAR_CRITIC, FIRST_SIZE, FLOAT_NOISE, JUMP_TIMES, PULL, REPAIR, SIZE_WEIGHT } from './limits.ts'

export interface Round {
  /** The critic's last layer at the round's start. */
  readonly critic: Normalised
  /** The number of peers that are being averaged, this one included. */
  readonly peers: number
  /** The senders whose messages were accepted in this round. */
  readonly taken: Set<PeerId>
}

export class Inbox {
  readonly guard: Guard
  readonly replica: Float32Array
  /** What has been added to the replica, and not yet handed to the learner. */
  readonly pending: Float32Array
  /** The root mean square of this peer's recent changes. */
  size: number
  #clipped = 0
  readonly #blocks: Blocks
  readonly #step: Float32Array

  constructor(blocks: Blocks, parameters: Float32Array, random: Random) {
    this.#blocks = blocks
    this.replica = parameters.slice()
    this.pending = new Float32Array(parameters.length)
    this.#step = new Float32Array(parameters.length)
    this.size = FIRST_SIZE * (rootMeanSquare(parameters) || 1)
    this.guard = new Guard(blocks, parameters.length, this.size, random)
  }

  /** The number of parameters in each message's piece, in a swarm of `peers`. Pieces grow as the replicas drift apart. */
  pieceValues(peers: number): number {
    const share = Math.min(REPAIR.most, REPAIR.usual * Math.max(1, this.guard.distance('piece', this.size) / this.size))
    return Math.ceil((share * this.replica.length) / peers)
  }

  /**
   * Returns the learner's own change, `parameters` - replica. If the learner made no update, or the difference is too small or too large to
   * come from training, this sets the replica to `parameters` and returns null. `magnitude` is the root mean square of `parameters`.
   */
  learned(parameters: Float32Array, magnitude: number, hasUpdated: boolean): Float32Array | null {
    for (const index of this.#blocks.critic) this.replica[index] = parameters[index]!
    const change = parameters.slice()
    // `difference(x, y, w)` sets x to w (x - y), and returns the sum of squares of x - y.
    const size = Math.sqrt(arrayMaths().difference(change, this.replica, 1) / change.length)
    const hasLearned = hasUpdated && size > FLOAT_NOISE * magnitude
    const most = JUMP_TIMES * this.size
    if (hasLearned) this.size += SIZE_WEIGHT * (Math.min(size, most) - this.size)
    if (hasLearned && size <= most) return change
    this.replica.set(parameters)
    return null
  }

  /**
   * Replaces the learner's raw change `due` with `sent`, the weighted and quantised change that was published. All members of a group make
   * the same change, and each member publishes only 1 / `members` of that change. `sent` is therefore multiplied by `members`, to match the
   * sum that peers outside the group receive. Without a group, `members` is 1.
   */
  takeOwn(due: Float32Array, sent: Float32Array, members: number): void {
    for (const sum of [this.replica, this.pending]) arrayMaths().axpy(sum, members, sent)
    arrayMaths().axpy(this.pending, -1, due)
  }

  /**
   * Records this peer's published change in the guard. `present` are the peers that it averages with. Returns the number of received
   * changes that were clipped in this round.
   */
  endRound(rounded: Rounded, sent: Float32Array | null, present: readonly PeerId[], groupSize = 1): number {
    const clipped = this.#clipped
    this.guard.bound(this.guard.own, rounded)
    this.guard.next(sent, present, groupSize)
    this.#clipped = 0
    return clipped
  }

  /** Adds a received change, and moves the replica halfway to the message's piece. Returns false if the message is excluded. */
  takeChange(id: PeerId, sender: Sender, change: Change, round: Round): boolean {
    const { guard, replica } = this
    if (guard.bound(sender, change)) this.#clipped++
    const step = this.#blocks.add(this.#step.fill(0), change)
    const start = pieceStart(id, change.sequence, replica.length)
    const length = Math.min(change.piece.length, sender.isGuest ? this.pieceValues(round.peers) : replica.length)
    // A piece is float16, except in a message without a change. There it is float32, so that the replicas of paused peers become equal.
    const isFloat16 = change.count > 0
    const gap = pieceGap(replica, step, start, change.piece.subarray(0, length), isFloat16)
    for (const index of this.#blocks.critic) {
      const at = (index - start + replica.length) % replica.length
      if (at < length) gap[at] = 0
    }
    // `sender.piece` estimates how far the sender's parameters are from this replica.
    sender.piece = Math.max(PULL.fading * sender.piece, rootMeanSquare(gap))
    const most = this.#mostPull('piece', sender.isGuest ? 1 : PULL.ofDistanceIfTrusted)
    // The repair is half of the gap. A judged guest's repair gets a lower limit in the tensors that change slowly.
    if (sender.isJudged) guard.scales.clip(gap, start, 2 * most)
    addRepair(step, start, gap, most)
    return this.#take(id, sender, { parameters: change.critic, normalisers: change.normalisers }, round, change.count > 0)
  }

  /**
   * Writes the averaging step for the critic's last layer into `#step`, and applies `#step` if the guard admits it. Returns whether it did.
   */
  #take(id: PeerId, sender: Sender, critic: Normalised, round: Round, hasChange: boolean): boolean {
    const difference = differenceOf(this.#blocks.criticModel, critic, round.critic)
    if (!arrayMaths().allFinite(difference)) return false
    sender.critic = rootMeanSquare(difference)
    const weight = round.taken.has(id) ? 0 : 1 / Math.max(round.peers, 2 + round.taken.size)
    // `criticNormaliser` is set if PopArt scales the critic. A distant layer then gets less weight, because its scale is unreliable.
    const nearness = this.#blocks.criticModel.criticNormaliser === undefined ? 1 : FAR_CRITIC / sender.critic
    const factor = weight * Math.min(1, nearness * nearness, (2 * this.#mostPull('critic')) / sender.critic)
    for (const [i, index] of this.#blocks.critic.entries()) this.#step[index] = factor * difference[i]!
    if (!this.guard.admits(sender, this.#step, hasChange)) return false
    round.taken.add(id)
    for (const sum of [this.replica, this.pending]) arrayMaths().axpy(sum, 1, this.#step)
    return true
  }

  /** How far a piece or the critic's layer may move a parameter. `times` multiplies the median sender's distance from this peer. */
  #mostPull(part: 'piece' | 'critic', times = 1): number {
    return Math.max(PULL.ofSize * this.size, times * this.guard.distance(part, this.size))
  }
}
