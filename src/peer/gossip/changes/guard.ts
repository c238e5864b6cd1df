/**
 * Protects this peer's parameters (its replica) from faulty or malicious senders of parameter deltas ("changes"). Every change is clipped
 * relative to the median sender's, and this peer counts as one of the senders. An untrusted peer (a "guest") is also bounded in how often
 * it can move the replica. Its changes shrink, down to its exclusion, the more it keeps pushing one way or opposing the other senders. It is
 * also excluded while its rewards differ (rewards.ts). Each message is judged again, so an exclusion ends with its evidence.
 *
 * A change is quantised in blocks, each with one scale. A block's first byte holds that scale, which `codeOf` encodes and `scaleOf`
 * decodes. Its message also carries a "piece", a contiguous range of the sender's parameters. A "step" is everything that one message would
 * add to the replica.
 */

import { arrayMaths } from '../../../engines/wasm/kernels/arrays.ts'
import { blockBytes, codeOf, scaleOf } from '../../../engines/wasm/kernels/bits.ts'
import type { PeerId } from '../../../ports/network.ts'
import type { Random } from '../../../ports/random.ts'
import { setLatest } from '../../../util/latest.ts'
import { pow } from '../../../util/maths.ts'
import type { Rounded } from '../../../wire/change.ts'
import { MAX_REMOTE_PEERS } from '../../membership/limits.ts'
import { middleOf } from '../statistics.ts'
import type { Blocks } from './blocks.ts'
import { BURST_MESSAGES, CROWD, LEAST_BLOCK_SHARE, LEFT_OUT, REWARDS, SAMPLED_VALUES, SIZE_TIMES, SIZE_WEIGHT } from './limits.ts'
import { RewardEvidence } from './rewards.ts'
import { type Sample, TensorScales } from './tensor-scales.ts'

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

  /** Decays the sum `rounds` times, and then adds `vector`. */
  add(vector: Float32Array, rounds = 1): void {
    const [maths, fading] = [arrayMaths(), pow(LEFT_OUT.fading, rounds)]
    this.#sum ??= new Float32Array(vector.length)
    maths.scale(this.#sum, fading)
    maths.axpy(this.#sum, 1, vector)
    this.#squares = fading * fading * this.#squares + maths.sumOfSquares(vector)
    this.#length = Math.sqrt(maths.sumOfSquares(this.#sum))
    this.ratio = this.#length / Math.sqrt(this.#squares) || 0
  }
}

/** Why a guest is excluded. */
export type Evidence = 'pushes' | 'opposes' | 'rewards'

/** The statistics by which one sender is judged. */
export class Sender {
  isGuest = false
  /** False for a trusted peer, and for the one from which this peer took its replica. */
  isJudged = false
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
  readonly rewards = new RewardEvidence()
  /** How many messages the sender may add in full now, and the time at which that was counted. */
  credit = { messages: BURST_MESSAGES, atMs: 0 }
  /** The share of the sender's latest change that its direction allowed. */
  share = 1
  /** Null unless the sender's latest change was excluded. */
  evidence: Evidence | null = null
  /** The number of consecutive messages, up to the latest, that were excluded. */
  leftOut = 0
  /**
   * How much the sender works against the others, from 0 to 1: minus the mean cosine similarity of its `drift` with this peer's own and
   * with that of all accepted steps, because an honest sender often opposes this peer alone. It is at least minus the cosine similarity
   * with the run's whole progress.
   */
  opposition = 0

  /** Call when a message arrives. The sender earns one message in `leastMs`, and has spent one on its last message. */
  arrive(nowMs: number, leastMs: number): void {
    const { messages, atMs } = this.credit
    this.credit = { messages: Math.min(BURST_MESSAGES, Math.max(0, messages - 1) + (nowMs - atMs) / leastMs), atMs: nowMs }
  }

  record({ direction, length }: Sample): void {
    this.messages++
    this.drift.add(direction, Math.max(1, this.silentRounds / LEFT_OUT.roundsApart))
    this.silentRounds = 0
    this.length += (this.length === 0 ? 1 : SIZE_WEIGHT) * (length - this.length)
  }
}

export class Guard {
  readonly own = new Sender()
  readonly scales: TensorScales
  /** The decaying sum of the steps accepted from all other senders. */
  readonly #swarm = new Drift()
  /** The sum of all steps that this peer has made or accepted. Honest senders undo recent steps, but hardly this progress. */
  readonly #progress = new Drift()
  /** The sum of the steps accepted in this round, at the sampled parameters. */
  readonly #taken = new Float32Array(SAMPLED_VALUES)
  readonly #blocks: Blocks
  readonly #senders = new Map<PeerId, Sender>()
  /** The senders over which medians are taken. */
  #compared = new Set<Sender>()
  /** `own`, once for each other member of this peer's group. Without them, two guests would outvote a whole group in every median. */
  #members: readonly Sender[] = []
  /** Room for the values of a median, of which every message needs several. */
  readonly #sorted = new Float64Array(2 * CROWD)
  /** The scale of each block in the median sender's changes. */
  readonly #usual: Float32Array

  /** `firstSize` is the assumed root mean square of this peer's changes until it has made one. */
  constructor(blocks: Blocks, parameterCount: number, firstSize: number, random: Random) {
    this.#blocks = blocks
    this.scales = new TensorScales(blocks.tensors, parameterCount, random)
    this.#usual = new Float32Array(blocks.count).fill(firstSize)
    this.own.sizes = new Uint8Array(blocks.count).fill(codeOf(firstSize))
  }

  senderOf(id: PeerId, isGuest: boolean, isSource = false): Sender {
    const sender = this.#senders.get(id) ?? new Sender()
    setLatest(this.#senders, id, sender, MAX_REMOTE_PEERS)
    if (this.#compared.size < CROWD) this.#compared.add(sender)
    sender.isGuest = isGuest
    sender.isJudged = isGuest && !isSource
    return sender
  }

  /** Whether a guest has been excluded for so long that it should no longer count when the rollout is divided and changes are weighted. */
  isShutOut(id: PeerId): boolean {
    return (this.#senders.get(id)?.leftOut ?? 0) >= LEFT_OUT.lasting
  }

  /** Ends a round in which this peer sent `change` [n], if any. It averages with the peers `present`, and its group has `groupSize` peers. */
  next(change: Float32Array | null, present: readonly PeerId[], groupSize = 1): void {
    const sample = change && this.scales.sample(change)
    if (sample) this.own.record(sample)
    // This peer's first change alone is no progress, and an honest sender's first change often opposes it.
    if (sample && this.own.messages > 1) this.#progress.add(sample.direction, 0)
    this.#progress.add(this.#taken, 0)
    this.#swarm.add(this.#taken)
    this.#taken.fill(0)
    this.#compared = new Set(present.flatMap((id) => this.#senders.get(id) ?? []).slice(0, CROWD))
    this.#members = Array(Math.min(groupSize - 1, CROWD)).fill(this.own)
    this.own.messages *= LEFT_OUT.countFading
    for (const sender of this.#senders.values()) {
      sender.silentRounds++
      sender.messages *= LEFT_OUT.countFading
      if (!this.#compared.has(sender)) sender.sizes = null
    }
    const all = [this.own, ...this.#others()].flatMap(({ sizes }) => (sizes ? [sizes] : []))
    const codes = all.map(() => 0)
    const largest = this.#blocks.tensors.map(({ from, to }) =>
      scaleOf(middleOf(all.map((sizes) => sizes.subarray(from, to).reduce((a, b) => Math.max(a, b), 0)))),
    )
    this.scales.update(largest)
    for (const [tensor, { from, to }] of this.#blocks.tensors.entries())
      for (let i = from; i < to; i++) {
        for (let j = 0; j < codes.length; j++) codes[j] = all[j]![i]!
        // A rare input may produce a large block for just one honest sender, so no usual scale is below half of its tensor's largest.
        this.#usual[i] = Math.max(largest[tensor]! / 2, scaleOf(middleOf(codes)))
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

  /**
   * The median of the senders' distances from this peer. If the only sender is a guest, its distance is capped at SIZE_TIMES.guest times
   * `size`, the usual root mean square of a change.
   */
  distance(part: 'piece' | 'critic', size: number): number {
    return this.#median((sender) =>
      sender.isGuest && this.#compared.size === 1 ? Math.min(sender[part], SIZE_TIMES.guest * size) : sender[part],
    )
  }

  /** Whether a sender's recent rewards and this peer's come from about the same policies. `size` is as in `distance`. */
  hasSamePolicy({ piece, messages }: Sender, size: number): boolean {
    const times = (1 + messages) / this.own.messages
    return piece <= SIZE_TIMES.far * size && Math.max(times, 1 / times) <= REWARDS.paceTimes
  }

  /**
   * Records a message's clipped `step` [n], and returns whether to apply it. The step may be scaled down in place. A message without a
   * change, as a paused peer sends, is not judged.
   */
  admits(sender: Sender, step: Float32Array, hasChange: boolean): boolean {
    const sample = this.scales.sample(step)
    // A trusted sender is never judged, so its record matters only if the medians include it.
    if (hasChange && (sender.isGuest || this.#compared.has(sender))) {
      sender.record(sample)
      const recent = (sender.drift.cosine(this.own.drift) + sender.drift.cosine(this.#swarm)) / 2
      sender.opposition = Math.max(0, -recent, -sender.drift.cosine(this.#progress))
      Object.assign(sender, sender.isJudged ? this.judge(sender) : { share: 1, evidence: null })
      sender.leftOut = sender.evidence === null ? 0 : sender.leftOut + 1
    }
    if (sender.isJudged && sender.evidence !== null) return false
    const factor = sender.isJudged ? sender.share * Math.min(1, sender.credit.messages) * this.#shortening(sender) : 1
    if (factor < 1) arrayMaths().scale(step, factor)
    arrayMaths().axpy(this.#taken, factor, sample.direction)
    return true
  }

  /** A guest's share falls to 0 as it pushes or opposes more than the median sender. That median takes at least two other senders. */
  judge(sender: Sender): Pick<Sender, 'share' | 'evidence'> {
    if (sender.rewards.differs) return { share: 0, evidence: 'rewards' }
    const others = this.#others()
    if (others.length < 2) return { share: 1, evidence: null }
    // The median of few senders is uncertain, so the share then falls later and more steeply. `pushes` and `opposes` are 1 at their limits.
    const doubt = 2 / others.length
    const ratios = [this.own, ...others].map(({ drift }) => drift.ratio).sort((a, b) => a - b)
    const pushes = (sender.drift.ratio / Math.max(1, ratios[ratios.length >> 1]!) - 1) / Math.max(LEFT_OUT.driftTimes - 1, doubt)
    const opposes = (sender.opposition - this.#median(({ opposition }) => opposition)) / LEFT_OUT.opposition
    const room = Math.min((1 - pushes) / LEFT_OUT.pushSpan, 1 - opposes)
    if (room > 0) return { share: Math.min(1, room / (1 - doubt)), evidence: null }
    return { share: 0, evidence: pushes >= 1 ? 'pushes' : 'opposes' }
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

  #blockLimit({ isGuest }: Sender, block: number): number {
    return SIZE_TIMES[isGuest ? 'guest' : 'trusted'] * this.#usual[block]!
  }

  #others(): Sender[] {
    return [...this.#members, ...this.#compared]
  }

  /** The lower median of a statistic over the other peers. It is 0 if there are none. */
  #median(of: (sender: Sender) => number): number {
    let count = 0
    for (const sender of this.#others()) this.#sorted[count++] = of(sender)
    return this.#sorted.subarray(0, count).sort()[(count - 1) >> 1] ?? 0
  }
}
