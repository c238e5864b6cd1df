/**
 * The receiving side of the gossip of changes. It keeps the replica, which is the sum of all changes that were sent or taken. The learner's
 * parameters differ from the replica by what the learner has learned since the round began, and by `pending`.
 */

import { addRepair, pieceGap, pieceStart, rootMeanSquare } from '../../../average/changes.ts'
import { arrayMaths } from '../../../engines/wasm/kernels/arrays.ts'
import type { PeerId } from '../../../ports/network.ts'
import type { Random } from '../../../ports/random.ts'
import type { Normaliser } from '../../../ports/replica.ts'
import type { Change, Rounded } from '../../../wire/change.ts'
import type { TakenSnapshot } from '../../run/snapshots.ts'
import { differenceOf, type Normalised } from '../statistics.ts'
import type { Blocks } from './blocks.ts'
import { Guard, type Sender } from './guard.ts'
import { FAR_CRITIC, FIRST_SIZE, FLOAT_NOISE, JUMP_TIMES, PULL, REPAIR, SIZE_WEIGHT } from './limits.ts'

export interface Round {
  /** The critic's last layer at the round's start. */
  readonly critic: Normalised
  /** The number of peers that are being averaged, this one included. */
  readonly peers: number
  /** The statistics of each sender whose message was taken in this round. */
  readonly taken: Map<PeerId, readonly Normaliser[]>
}

export interface OwnRound extends Round {
  readonly inbox: Inbox
  readonly start: Omit<TakenSnapshot, 'parameters'>
  /** This peer's own updates and steps at the round's start. The version also rises with those of faster peers. */
  readonly updates: number
  readonly steps: number
  /** The senders of this round, also those that were left out. */
  readonly heard: Set<PeerId>
  /** The root mean square of the parameters. */
  readonly magnitude: number
  /** The other peers' pooled statistics, apart from the critic's. */
  readonly statistics: readonly Normaliser[]
}

export class Inbox {
  readonly guard: Guard
  readonly replica: Float32Array
  /** What has been added to the replica, and not yet handed to the learner. */
  readonly pending: Float32Array
  /** The last change that was taken. */
  latest: Rounded | null = null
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

  /** The length of a piece among so many peers. */
  pieceValues(peers: number): number {
    const share = Math.min(REPAIR.most, REPAIR.usual * Math.max(1, this.guard.distance('piece', this.size) / this.size))
    return Math.ceil((share * this.replica.length) / peers)
  }

  /**
   * What the learner has learned since the round began, or null if its move is too small or too large to be learning. The replica then
   * follows that move. `magnitude` is the root mean square of the learner's `parameters`.
   */
  learned(parameters: Float32Array, magnitude: number, hasUpdated: boolean): Float32Array | null {
    for (const index of this.#blocks.critic) this.replica[index] = parameters[index]!
    const change = parameters.slice()
    const size = Math.sqrt(arrayMaths().difference(change, this.replica, 1) / change.length)
    const hasLearned = hasUpdated && size > FLOAT_NOISE * magnitude
    const most = JUMP_TIMES * this.size
    if (hasLearned) this.size += SIZE_WEIGHT * (Math.min(size, most) - this.size)
    if (hasLearned && size <= most) return change
    this.replica.set(parameters)
    return null
  }

  /** Puts `sent` in the place of the learner's own change `due`. A group adds the mean of its members' steps, so each adds it `members` times. */
  takeOwn(due: Float32Array, sent: Float32Array, members: number): void {
    for (const sum of [this.replica, this.pending]) arrayMaths().axpy(sum, members, sent)
    arrayMaths().axpy(this.pending, -1, due)
  }

  /** Shows the guard what this peer has sent to the `present` peers. Returns the number of their changes that were bounded in the round. */
  endRound(rounded: Rounded, sent: Float32Array | null, present: readonly PeerId[]): number {
    const clipped = this.#clipped
    this.guard.bound(this.guard.own, rounded)
    this.guard.next(sent, present)
    this.latest = null
    this.#clipped = 0
    return clipped
  }

  /** Adds a change, and moves halfway to its piece. Returns false if the sender is left out. */
  takeChange(id: PeerId, sender: Sender, change: Change, round: Round): boolean {
    const { guard, replica } = this
    if (guard.bound(sender, change)) this.#clipped++
    const step = this.#blocks.add(this.#step.fill(0), change)
    const start = pieceStart(id, change.sequence, replica.length)
    const length = Math.min(change.piece.length, sender.isGuest ? this.pieceValues(round.peers) : replica.length)
    // A piece is exact only in a message without a change, so that the replicas of paused peers become equal.
    const gap = pieceGap(replica, step, start, change.piece.subarray(0, length), change.count > 0)
    for (const index of this.#blocks.critic) {
      const at = (index - start + replica.length) % replica.length
      if (at < length) gap[at] = 0
    }
    sender.piece = Math.max(PULL.fading * sender.piece, rootMeanSquare(gap))
    addRepair(step, start, gap, this.#mostPull('piece', sender.isGuest ? 1 : PULL.ofDistanceIfTrusted))
    if (!this.#take(id, sender, { parameters: change.critic, normalisers: change.normalisers }, round)) return false
    this.latest = change
    return true
  }

  /** Moves by `weight` towards the whole snapshot of a peer that sends no changes. Returns false if the sender is left out. */
  takeSnapshot(id: PeerId, sender: Sender, { parameters, normalisers }: Normalised, weight: number, round: Round): boolean {
    this.#step.set(parameters)
    sender.piece = Math.sqrt(arrayMaths().difference(this.#step, this.replica, weight) / parameters.length)
    this.guard.boundValues(sender, this.#step)
    return this.#take(id, sender, { parameters: this.#blocks.criticOf(parameters), normalisers }, round)
  }

  /** Completes `#step` with the critic's, and takes it if the guard admits it. */
  #take(id: PeerId, sender: Sender, critic: Normalised, round: Round): boolean {
    const difference = differenceOf(this.#blocks.criticModel, critic, round.critic)
    if (!arrayMaths().allFinite(difference)) return false
    sender.critic = rootMeanSquare(difference)
    const weight = round.taken.has(id) ? 0 : 1 / Math.max(round.peers, 2 + round.taken.size)
    const nearness = this.#blocks.criticModel.criticNormaliser === undefined ? 1 : FAR_CRITIC / sender.critic
    const factor = weight * Math.min(1, nearness * nearness, (2 * this.#mostPull('critic')) / sender.critic)
    for (const [i, index] of this.#blocks.critic.entries()) this.#step[index] = factor * difference[i]!
    if (!this.guard.admits(sender, this.#step)) return false
    round.taken.set(id, critic.normalisers)
    for (const sum of [this.replica, this.pending]) arrayMaths().axpy(sum, 1, this.#step)
    return true
  }

  #mostPull(part: 'piece' | 'critic', times = 1): number {
    return Math.max(PULL.ofSize * this.size, times * this.guard.distance(part, this.size))
  }
}
