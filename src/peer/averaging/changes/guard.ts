/**
 * Protects this peer's parameters (its replica) from faulty or malicious senders of parameter deltas ("changes"). Every change is clipped
 * relative to the median sender's, and this peer counts as one of the senders. An untrusted peer (a "guest") is also excluded while its
 * changes keep pointing in one direction, keep opposing this peer's, or arrive far more often than the others'. If a guest is the only
 * other sender, there is no majority to compare with, so exclusion needs the stronger evidence of `conflictOf`.
 *
 * A change is quantised in blocks, each with one scale. A block's first byte holds that scale, which `codeOf` encodes and `scaleOf`
 * decodes. Its message also carries a "piece", a contiguous range of the sender's parameters. A "step" is everything that one message would
 * add to the replica.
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
import { CONFLICT_PATIENCE, CROWD, LEAST_BLOCK_SHARE, LEFT_OUT, ONLY_GUEST, SAMPLED_VALUES, SIZE_TIMES, SIZE_WEIGHT } from './limits.ts'

/**
 * An exponentially decaying sum of vectors. Its `ratio` is about 1 for independent noise of any magnitude, and grows the more the vectors
 * point in one direction.
 */
export class Drift {
  ratio = 0
  #sum: Float32Array | null = null
  #length = 0
  #squares = 0

  /** The cosine similarity of this sum and `other`, or 0 while either is empty. */
  cosine(other: Drift): number {
    return (this.#sum && other.#sum && arrayMaths().dot(this.#sum, other.#sum) / (this.#length * other.#length)) || 0
  }

  /** Decays the sum `rounds` times, but at least once, and then adds `vector`. */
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
 * Scores how persistently two peers pull in opposite directions. Honest peers undo each other's noise, so their summed steps are opposed
 * too, but neither sum grows and the score stays low.
 */
function conflictOf(a: Drift, b: Drift): number {
  const steadiness = Math.min(a.ratio, b.ratio)
  return -a.cosine(b) * steadiness * steadiness
}

/** The statistics by which one sender is judged. */
export class Sender {
  isGuest = false
  /** The root mean square difference between the parameter ranges that the sender recently sent and this peer's own values. */
  piece = 0
  /** The root mean square difference between the last layer of the sender's critic and this peer's, as of the latest message. */
  critic = 0
  /** The latest scale of each block, encoded by `codeOf`. Null unless the sender counts towards the medians and has sent a change. */
  sizes: Uint8Array | null = null
  /** An exponentially decaying count of the sender's recorded messages. */
  messages = 0
  /** The moving average of the norm of the sender's steps, over the sampled parameters. */
  length = 0
  readonly drift = new Drift()
  /**
   * The number of this peer's rounds since the sender's last message. `drift` decays with this number, or a slow sender's sum would span
   * far more of the run than the other senders' sums.
   */
  silentRounds = 0
  /** The conflict score above which this guest is excluded while it is the only other sender. */
  mostConflict: number = ONLY_GUEST.first
  /** For how many consecutive messages the guest's conflict score may exceed `mostConflict`. */
  patience = 0
  /** For how many consecutive messages the score has exceeded `mostConflict`, while the guest was the only other sender. */
  conflicts = 0
  /** The number of consecutive messages, up to the latest, that were excluded. */
  leftOut = 0
  /**
   * How much the sender works against the others, from 0 to 1: minus the mean cosine similarity of its `drift` with this peer's own and
   * with that of all accepted steps. Both are used because an honest sender often opposes this peer alone.
   */
  opposition = 0

  record(sample: Float32Array): void {
    this.messages++
    this.drift.add(sample, this.silentRounds / LEFT_OUT.roundsApart)
    this.silentRounds = 0
    this.length += (this.length === 0 ? 1 : SIZE_WEIGHT) * (Math.sqrt(arrayMaths().sumOfSquares(sample)) - this.length)
  }

  /** The longer a guest has agreed with this peer, the stronger and the longer a conflict must be to exclude that guest. */
  recordAgreement(): void {
    this.mostConflict = Math.min(ONLY_GUEST.most, this.mostConflict + ONLY_GUEST.rise)
    this.patience = Math.min(CONFLICT_PATIENCE.most, this.patience + CONFLICT_PATIENCE.rise)
  }
}

export class Guard {
  readonly own = new Sender()
  /** The decaying sum of the steps accepted from all other senders. */
  readonly #swarm = new Drift()
  /** The sum of the steps accepted in this round, at the sampled parameters. */
  readonly #taken = new Float32Array(SAMPLED_VALUES)
  readonly #blocks: Blocks
  /** The indices of the sampled parameters, which no other peer knows. */
  readonly #sampled: Uint32Array
  readonly #senders = new Map<PeerId, Sender>()
  /** The senders over which medians are taken. */
  #compared = new Set<Sender>()
  /** Room for the values of a median, of which every message needs several. */
  readonly #sorted = new Float64Array(CROWD)
  /** The scale of each block in the median sender's changes. */
  readonly #usual: Float32Array

  /** `firstSize` is the assumed root mean square of this peer's changes until it has made one. */
  constructor(blocks: Blocks, parameterCount: number, firstSize: number, random: Random) {
    this.#blocks = blocks
    this.#sampled = new Uint32Array(SAMPLED_VALUES).map(() => random.uniform() * parameterCount)
    this.#usual = new Float32Array(blocks.count).fill(firstSize)
    this.own.sizes = new Uint8Array(blocks.count).fill(codeOf(firstSize))
  }

  /** `updates` is the number of updates that this peer's replica has had. */
  senderOf(id: PeerId, isGuest: boolean, updates = 0): Sender {
    const sender = this.#senders.get(id) ?? new Sender()
    // Until a guest is judged alone, its threshold is at least the start that suits the replica's training.
    if (!this.#senders.has(id) || this.#compared.size > 1) {
      const { first, trained, trainedUpdates } = ONLY_GUEST
      sender.mostConflict = Math.max(sender.mostConflict, first + (trained - first) * Math.min(1, updates / trainedUpdates))
    }
    setLatest(this.#senders, id, sender, MAX_AUTHORS)
    if (this.#compared.size < CROWD) this.#compared.add(sender)
    sender.isGuest = isGuest
    return sender
  }

  /** Whether a guest has been excluded for so long that it should no longer count when the rollout is divided and changes are weighted. */
  isShutOut(id: PeerId): boolean {
    return (this.#senders.get(id)?.leftOut ?? 0) >= LEFT_OUT.lasting
  }

  /** Ends a round in which this peer sent `change` [n], if it sent one. `present` are the peers that it averages with. */
  next(change: Float32Array | null, present: readonly PeerId[]): void {
    if (change !== null) this.own.record(this.#sample(change))
    this.#swarm.add(this.#taken)
    this.#taken.fill(0)
    this.#compared = new Set(present.flatMap((id) => this.#senders.get(id) ?? []).slice(0, CROWD))
    this.own.messages *= LEFT_OUT.countFading
    for (const sender of this.#senders.values()) {
      sender.silentRounds++
      sender.messages *= LEFT_OUT.countFading
      if (!this.#compared.has(sender)) sender.sizes = null
    }
    const all = [this.own, ...this.#compared].flatMap(({ sizes }) => (sizes ? [sizes] : []))
    const codes = all.map(() => 0)
    for (const { from, to } of this.#blocks.tensors) {
      // A rare input may produce a large block for just one honest sender, so no usual scale is below half of its tensor's largest.
      const largest = scaleOf(middleOf(all.map((sizes) => sizes.subarray(from, to).reduce((a, b) => Math.max(a, b), 0))))
      for (let i = from; i < to; i++) {
        for (let j = 0; j < codes.length; j++) codes[j] = all[j]![i]!
        this.#usual[i] = Math.max(largest / 2, scaleOf(middleOf(codes)))
      }
    }
  }

  /** Records the block scales of a change and, unless the sender is this peer, clips them in place. Returns whether any was clipped. */
  bound(sender: Sender, { bits, first, count, blocks }: Rounded): boolean {
    if (count > 0 && this.#compared.has(sender)) sender.sizes ??= this.own.sizes!.slice()
    // If a message holds only some of the blocks, each block has accumulated several rounds of changes and may be larger.
    const gathered = 1 / Math.sqrt(Math.max(LEAST_BLOCK_SHARE, count / this.#blocks.count))
    let isLowered = false
    for (let i = 0, at = 0; i < count; i++, at += blockBytes(bits)) {
      const block = (first + i) % this.#blocks.count
      if (sender.sizes) sender.sizes[block] = codeOf(scaleOf(blocks[at]!) / gathered)
      const most = codeOf(gathered * this.#blockLimit(sender, block))
      if (sender === this.own || blocks[at]! <= most) continue
      blocks[at] = most
      isLowered = true
    }
    return isLowered
  }

  /** Clips each value of `step` [n] in place to its block's limit. Used for senders of whole snapshots, whose steps are not quantised. */
  boundValues(sender: Sender, step: Float32Array): void {
    for (const { offset, length, from } of this.#blocks.tensors)
      for (let i = 0; i < length; i++)
        step[offset + i] = clamped(step[offset + i]!, this.#blockLimit(sender, from + Math.floor(i / BLOCK_VALUES)))
  }

  /**
   * The median of the senders' distances from this peer. If the only sender is a guest, its distance is capped at SIZE_TIMES.guest times
   * `size`, the usual root mean square of a change.
   */
  distance(part: 'piece' | 'critic', size: number): number {
    return this.#median((sender) =>
      sender.isGuest && this.#compared.size === 1 ? Math.min(sender[part], SIZE_TIMES.guest * size) : sender[part],
    )
  }

  /** Records a message's clipped `step` [n], and returns whether to apply it. The step may be scaled down in place. */
  admits(sender: Sender, step: Float32Array): boolean {
    if (
      sender.isGuest &&
      this.#compared.size > 1 &&
      sender.messages > LEFT_OUT.countTimes * (1 + this.#medianWithOwn(({ messages }) => messages))
    )
      return false
    const sample = this.#sample(step)
    // A trusted sender is never judged, so its record matters only if the medians include it.
    if (sender.isGuest || this.#compared.has(sender)) {
      sender.record(sample)
      sender.opposition = Math.max(0, -(sender.drift.cosine(this.own.drift) + sender.drift.cosine(this.#swarm)) / 2)
    }
    sender.leftOut = sender.isGuest && this.#isSuspect(sender) ? sender.leftOut + 1 : 0
    if (sender.leftOut > 0) return false
    if (this.#compared.size > 1) sender.conflicts = 0
    if (sender.isGuest && conflictOf(sender.drift, this.own.drift) < 0) sender.recordAgreement()
    const factor = sender.isGuest ? this.#shortening(sender) : 1
    if (factor < 1) arrayMaths().scale(step, factor)
    arrayMaths().axpy(this.#taken, factor, sample)
    return true
  }

  /**
   * The factor in (0, 1] for a guest's step. A guest that always sends the largest allowed blocks adds noise, so the factor falls steeply
   * once its average step is longer than usual.
   */
  #shortening(sender: Sender): number {
    const usual = Math.max(
      this.own.length,
      this.#median(({ length }) => length),
    )
    // If most senders are far from this peer, large steps are needed to catch up with them.
    if (usual === 0 || this.#median(({ piece }) => piece) * Math.sqrt(SAMPLED_VALUES) > SIZE_TIMES.far * usual) return 1
    const room = (SIZE_TIMES.lasting * usual) / sender.length
    return room < 1 ? room * room * room : 1
  }

  /** Whether a guest pushes in one direction more steadily than the median sender, or opposes the others more. */
  #isSuspect(sender: Sender): boolean {
    if (this.#compared.size === 1) return this.#isSuspectAlone(sender)
    const usual = this.#medianWithOwn(({ drift }) => drift.ratio)
    const times = this.#compared.size === 2 ? LEFT_OUT.driftTimesOfThree : LEFT_OUT.driftTimes
    const pushes = sender.drift.ratio > times * Math.max(1, usual)
    return pushes || sender.opposition > LEFT_OUT.opposition + this.#median(({ opposition }) => opposition)
  }

  #isSuspectAlone(sender: Sender): boolean {
    const { drift, leftOut, piece } = sender
    // Once the only guest is excluded, its parameters diverge from this peer's, and the two peers' changes are no longer comparable.
    const isFar = piece * Math.sqrt(SAMPLED_VALUES) > ONLY_GUEST.farChanges * this.own.length
    // Beside other senders, an honest guest is often excluded for a few messages. That exclusion must not last when the others leave.
    const staysOut = leftOut < ONLY_GUEST.leastLeftOut ? sender.conflicts > sender.patience : isFar
    if (staysOut) return true
    sender.conflicts = conflictOf(drift, this.own.drift) > sender.mostConflict ? sender.conflicts + 1 : 0
    return sender.conflicts > sender.patience
  }

  #blockLimit({ isGuest }: Sender, block: number): number {
    return SIZE_TIMES[isGuest ? 'guest' : 'trusted'] * this.#usual[block]!
  }

  /** The upper median of a statistic over the compared senders and this peer. */
  #medianWithOwn(of: (sender: Sender) => number): number {
    return [this.own, ...this.#compared].map(of).sort((a, b) => a - b)[(this.#compared.size + 1) >> 1]!
  }

  /** The lower median of a statistic over the compared senders, without this peer. It is 0 if there are none. */
  #median(of: (sender: Sender) => number): number {
    const values = this.#sorted.subarray(0, this.#compared.size)
    let count = 0
    for (const sender of this.#compared) values[count++] = of(sender)
    return values.sort()[(count - 1) >> 1] ?? 0
  }

  #sample(values: Float32Array): Float32Array {
    const sample = new Float32Array(SAMPLED_VALUES)
    for (let i = 0; i < sample.length; i++) sample[i] = values[this.#sampled[i]!]!
    return sample
  }
}
