/**
 * Limits what one sender can do to a replica, by comparing it with the median sender. Every sender's change and piece are bounded. A guest is
 * also left out while it keeps pushing one way, keeps opposing this peer's own changes, or sends far more often than the others. This peer
 * counts among the senders. An only guest has no majority against it, so it is left out only on the stronger evidence of `conflictOf`.
 */

import { clamped } from '../../../average/changes.ts'
import { arrayMaths } from '../../../engines/wasm/kernels/arrays.ts'
import { BLOCK_VALUES, blockBytes, codeOf, scaleOf } from '../../../engines/wasm/kernels/bits.ts'
import type { PeerId } from '../../../ports/network.ts'
import type { Random } from '../../../ports/random.ts'
import { setLatest } from '../../../util/latest.ts'
import { pow } from '../../../util/maths.ts'
import type { Rounded } from '../../../wire/change.ts'
import { MAX_AUTHORS } from '../../membership/limits.ts'
import { middleOf } from '../statistics.ts'
import type { Blocks } from './blocks.ts'
import { CROWD, LEAST_BLOCK_SHARE, LEFT_OUT, ONLY_GUEST, SAMPLED_VALUES, SIZE_TIMES, SIZE_WEIGHT } from './limits.ts'

/** A fading sum of vectors. Its `ratio` is about 1 for independent noise of any size, and larger the more the vectors point one way. */
export class Drift {
  ratio = 0
  #sum: Float32Array | null = null
  #length = 0
  #squares = 0

  /** The cosine between the two sums, or 0 while either is empty. */
  cosine(other: Drift): number {
    return (this.#sum && other.#sum && arrayMaths().dot(this.#sum, other.#sum) / (this.#length * other.#length)) || 0
  }

  /** The earlier vectors fade as they would in so many `rounds`. */
  add(vector: Float32Array, rounds = 1): void {
    const [maths, fading] = [arrayMaths(), rounds > 1 ? pow(LEFT_OUT.fading, rounds) : LEFT_OUT.fading]
    this.#sum ??= new Float32Array(vector.length)
    maths.scale(this.#sum, fading)
    maths.axpy(this.#sum, 1, vector)
    this.#squares = fading * fading * this.#squares + maths.sumOfSquares(vector)
    this.#length = Math.sqrt(maths.sumOfSquares(this.#sum))
    this.ratio = this.#length / Math.sqrt(this.#squares) || 0
  }
}

/**
 * How steadily two peers pull in opposite directions. Honest peers undo each other's noise, so their sums oppose too, but neither sum grows.
 */
function conflictOf(a: Drift, b: Drift): number {
  const steadiness = Math.min(a.ratio, b.ratio)
  return -a.cosine(b) * steadiness * steadiness
}

export class Sender {
  isGuest = false
  /** The root mean square differences between this peer's replica and the sender's recent pieces, and its last critic. */
  piece = 0
  critic = 0
  /** The code of each block's last scale. Null unless the sender is in the crowd, and has sent a change. */
  sizes: Uint8Array | null = null
  /** A fading count of the messages that were taken. */
  messages = 0
  /** The running mean length of its sampled steps. */
  length = 0
  readonly drift = new Drift()
  /** This peer's rounds since the sender's last message. A slow sender's drift would otherwise span far more of the run than the others'. */
  silentRounds = 0
  /** For an only guest: its messages that showed no conflict. */
  agreed = 0
  /** The number of its last messages that were left out in a row. */
  leftOut = 0
  /** How far the sender's drift points against this peer's and the replica's. Against this peer's alone, an honest sender's often does. */
  opposition = 0

  record(sample: Float32Array): void {
    this.messages++
    this.drift.add(sample, this.silentRounds / LEFT_OUT.roundsApart)
    this.silentRounds = 0
    this.length += (this.length === 0 ? 1 : SIZE_WEIGHT) * (Math.sqrt(arrayMaths().sumOfSquares(sample)) - this.length)
  }
}

export class Guard {
  readonly own = new Sender()
  /** The drift of the replica, and a sample of the steps that it has taken in this round. */
  readonly #swarm = new Drift()
  readonly #taken = new Float32Array(SAMPLED_VALUES)
  readonly #blocks: Blocks
  /** The indices of the sampled parameters, which no other peer knows. */
  readonly #sampled: Uint32Array
  readonly #senders = new Map<PeerId, Sender>()
  /** The senders over which medians are taken. */
  #crowd = new Set<Sender>()
  /** The scale of each block in the median sender's changes. */
  readonly #usual: Float32Array

  /** `firstSize` stands for the size of this peer's own changes until it has made one. */
  constructor(blocks: Blocks, parameterCount: number, firstSize: number, random: Random) {
    this.#blocks = blocks
    this.#sampled = new Uint32Array(SAMPLED_VALUES).map(() => random.uniform() * parameterCount)
    this.#usual = new Float32Array(blocks.count).fill(firstSize)
    this.own.sizes = new Uint8Array(blocks.count).fill(codeOf(firstSize))
  }

  senderOf(id: PeerId, isGuest: boolean): Sender {
    const sender = this.#senders.get(id) ?? new Sender()
    setLatest(this.#senders, id, sender, MAX_AUTHORS)
    if (this.#crowd.size < CROWD) this.#crowd.add(sender)
    sender.isGuest = isGuest
    return sender
  }

  /** Whether a guest has been left out for so long that this peer should learn as if without it. */
  isShutOut(id: PeerId): boolean {
    return (this.#senders.get(id)?.leftOut ?? 0) >= LEFT_OUT.lasting
  }

  /** Ends a round in which this peer sent `change` [n], if it sent one. `present` are the peers that it averages with. */
  next(change: Float32Array | null, present: readonly PeerId[]): void {
    if (change !== null) this.own.record(this.#sample(change))
    this.#swarm.add(this.#taken)
    this.#taken.fill(0)
    this.#crowd = new Set(present.flatMap((id) => this.#senders.get(id) ?? []).slice(0, CROWD))
    this.own.messages *= LEFT_OUT.countFading
    for (const sender of this.#senders.values()) {
      sender.silentRounds++
      sender.messages *= LEFT_OUT.countFading
      if (!this.#crowd.has(sender)) sender.sizes = null
    }
    const all = [this.own, ...this.#crowd].flatMap(({ sizes }) => (sizes ? [sizes] : []))
    const codes = all.map(() => 0)
    for (const { from, to } of this.#blocks.tensors) {
      // Only one sender may have seen a rare input, so no block's bound is far below that of its tensor's largest block.
      const largest = scaleOf(middleOf(all.map((sizes) => sizes.subarray(from, to).reduce((a, b) => Math.max(a, b), 0))))
      for (let i = from; i < to; i++) {
        for (let j = 0; j < codes.length; j++) codes[j] = all[j]![i]!
        this.#usual[i] = Math.max(largest / 2, scaleOf(middleOf(codes)))
      }
    }
  }

  /** Records the scales of a change, and lowers those of another peer's change to their bounds. Returns whether any was lowered. */
  bound(sender: Sender, { bits, first, count, blocks }: Rounded): boolean {
    if (count > 0 && this.#crowd.has(sender)) sender.sizes ??= this.own.sizes!.slice()
    // Blocks that take turns hold the changes of several rounds.
    const gathered = 1 / Math.sqrt(Math.max(LEAST_BLOCK_SHARE, count / this.#blocks.count))
    let isLowered = false
    for (let i = 0, at = 0; i < count; i++, at += blockBytes(bits)) {
      const block = (first + i) % this.#blocks.count
      if (sender.sizes) sender.sizes[block] = codeOf(scaleOf(blocks[at]!) / gathered)
      const most = codeOf(gathered * this.#most(sender, block))
      if (sender === this.own || blocks[at]! <= most) continue
      blocks[at] = most
      isLowered = true
    }
    return isLowered
  }

  /** Like `bound`, for the step [n] towards a whole snapshot. */
  boundValues(sender: Sender, step: Float32Array): void {
    for (const { offset, length, from } of this.#blocks.tensors)
      for (let i = 0; i < length; i++)
        step[offset + i] = clamped(step[offset + i]!, this.#most(sender, from + Math.floor(i / BLOCK_VALUES)))
  }

  /** How far most senders are from this peer. A single guest is believed only within the bound of a change, whose usual `size` is given. */
  distance(part: 'piece' | 'critic', size: number): number {
    return this.#median((sender) =>
      sender.isGuest && this.#crowd.size === 1 ? Math.min(sender[part], SIZE_TIMES.guest * size) : sender[part],
    )
  }

  /** Records the bounded `step` [n] that a message asks for, and returns whether to take it. The step may be shortened in place. */
  admits(sender: Sender, step: Float32Array): boolean {
    if (sender.isGuest && this.#crowd.size > 1 && sender.messages > LEFT_OUT.countTimes * (1 + this.#withOwn(({ messages }) => messages)))
      return false
    const sample = this.#sample(step)
    sender.record(sample)
    sender.opposition = Math.max(0, -(sender.drift.cosine(this.own.drift) + sender.drift.cosine(this.#swarm)) / 2)
    sender.leftOut = sender.isGuest && this.#isSuspect(sender) ? sender.leftOut + 1 : 0
    if (sender.leftOut > 0) return false
    const factor = sender.isGuest ? this.#shortening(sender) : 1
    if (factor < 1) arrayMaths().scale(step, factor)
    arrayMaths().axpy(this.#taken, factor, sample)
    return true
  }

  /** A guest that keeps filling the bounds of its blocks adds noise. The further its steps exceed the usual length, the shorter they get. */
  #shortening(sender: Sender): number {
    const usual = Math.max(
      this.own.length,
      this.#median(({ length }) => length),
    )
    // While most senders are far, long steps are what brings this peer back.
    if (usual === 0 || this.#median(({ piece }) => piece) * Math.sqrt(SAMPLED_VALUES) > SIZE_TIMES.far * usual) return 1
    const room = (SIZE_TIMES.lasting * usual) / sender.length
    return room < 1 ? room * room * room : 1
  }

  #isSuspect(sender: Sender): boolean {
    if (this.#crowd.size === 1) return this.#isSuspectAlone(sender)
    const usual = this.#withOwn(({ drift }) => drift.ratio)
    const times = this.#crowd.size === 2 ? LEFT_OUT.driftTimesOfThree : LEFT_OUT.driftTimes
    const pushes = sender.drift.ratio > times * Math.max(1, usual)
    return pushes || sender.opposition > LEFT_OUT.opposition + this.#median(({ opposition }) => opposition)
  }

  #isSuspectAlone(sender: Sender): boolean {
    const { drift, leftOut, piece } = sender
    // Once an only guest is left out, its replica moves away, and its changes no longer compare.
    const isFar = piece * Math.sqrt(SAMPLED_VALUES) > ONLY_GUEST.farChanges * this.own.length
    if (leftOut > 0 && (isFar || leftOut < ONLY_GUEST.leastLeftOut)) return true
    const conflict = conflictOf(drift, this.own.drift)
    if (conflict < 0) sender.agreed++
    return conflict > Math.min(ONLY_GUEST.most, ONLY_GUEST.first + ONLY_GUEST.rise * sender.agreed)
  }

  #most({ isGuest }: Sender, block: number): number {
    return SIZE_TIMES[isGuest ? 'guest' : 'trusted'] * this.#usual[block]!
  }

  /** The median over the crowd and this peer. Of two middle values it is the higher one. */
  #withOwn(of: (sender: Sender) => number): number {
    return [this.own, ...this.#crowd].map(of).sort((a, b) => a - b)[(this.#crowd.size + 1) >> 1]!
  }

  /** The lower median over the crowd. */
  #median(of: (sender: Sender) => number): number {
    return Array.from(this.#crowd, of).sort((a, b) => a - b)[(this.#crowd.size - 1) >> 1] ?? 0
  }

  #sample(values: Float32Array): Float32Array {
    const sample = new Float32Array(SAMPLED_VALUES)
    for (let i = 0; i < sample.length; i++) sample[i] = values[this.#sampled[i]!]!
    return sample
  }
}
