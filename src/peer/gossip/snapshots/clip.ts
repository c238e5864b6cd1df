/**
 * Self-centred clipping limits how far other peers' snapshots can move this peer (average/robust.ts). A caller first asks for clip factors,
 * and then reports what it averaged. A difference that is longer than the clip radius is scaled down to it. A peer has one instance for all
 * its averaging, because the radius is learned from how far its own updates move it between any two averaging steps (mixes). The radius is
 * the same if a codec sends only a fraction of the coordinates, because each coordinate then drifts for proportionally more rounds before
 * it is sent.
 */
import { CROWD_LEAST, FAR_FACTOR, FAR_LEAST_OTHERS, FAR_MAJORITY, FAR_SENDERS, FAR_STRIKES } from '../../../average/limits.ts'
import {
  afterMix,
  afterUpdates,
  type ClipState,
  clipFactor,
  clipRadius,
  crowdFactor,
  farReach,
  NEW_CLIP_STATE,
} from '../../../average/robust.ts'
import type { PeerId } from '../../../ports/network.ts'
import { setLatest } from '../../../util/latest.ts'
import type { Laggards } from './laggards.ts'

export interface Difference {
  /** The sender. */
  readonly author: PeerId
  /** The Euclidean norm of theirs - mine, both decoded, as of the moment when their snapshot arrived. */
  readonly norm: number
  /** The sender's decoded parameters [n] as they arrived, if they are available. */
  readonly theirs?: Float32Array
}

/** This peer's side of a difference. */
export interface Standpoint {
  /** How far this peer's own updates moved it since the last averaging step, or null if that is unknown. */
  readonly moved: number | null
  /** This peer's parameters [n], after encoding and decoding. */
  readonly mine: Float32Array
}

export interface Clip {
  /** The factor in [0, 1] by which each difference is to be multiplied. */
  factors(own: Standpoint, differences: readonly Difference[]): readonly number[]
  /**
   * Call after each averaging step with the factors that were used, and at the end of a round that had nothing left to average. `within` is
   * true if the round is not over yet.
   */
  mixed(own: Standpoint, differences: readonly Difference[], factors: readonly number[], within?: boolean): void
}

/** No clipping, for when every peer is trusted. A non-finite difference still gets the factor 0. */
export const NO_CLIP: Clip = {
  factors: (_own, differences) => differences.map(({ norm }) => (Number.isFinite(norm) ? 1 : 0)),
  mixed: () => undefined,
}

export class SelfCentredClip implements Clip {
  #state: ClipState = NEW_CLIP_STATE
  /** Each sender's latest clip factor, least recently averaged first. */
  readonly #lastFactors = new Map<PeerId, number>()
  /** The norm of each sender's latest difference. */
  readonly #lastNorms = new Map<PeerId, number>()
  /**
   * For each sender, the number of averaging steps in which it was far, minus those in which it was not. Only positive counts are stored.
   */
  readonly #strikes = new Map<PeerId, number>()
  readonly #onFar: (sender: PeerId) => void
  readonly #laggards: Laggards | null
  /** The number of differences that have been clipped. */
  clipped = 0

  /**
   * `onFar` is called for a sender that reaches FAR_STRIKES. A strike is an averaging step in which the sender was far from this peer while
   * most others were near; a step in which it was not far removes one, because honest peers are far occasionally. After a partition heals
   * most senders are far, so none is reported. With `laggards`, senders that are merely slow are not reported either.
   */
  constructor(onFar: (sender: PeerId) => void = () => undefined, laggards: Laggards | null = null) {
    this.#onFar = onFar
    this.#laggards = laggards
  }

  /** The clip radius. It is infinite until this peer's own updates have moved it. */
  get radius(): number {
    return clipRadius(this.#state)
  }

  factors(own: Standpoint, differences: readonly Difference[]): readonly number[] {
    const radius = clipRadius(this.#after(own))
    return differences.map(({ author: sender, norm }) => {
      // `crowdFactor` scales down a difference that is an outlier among the other senders'.
      const beside = own.moved === null || norm <= own.moved ? 1 : crowdFactor(norm, this.#others(sender, differences), own.moved)
      return Math.min(beside, clipFactor(norm, radius))
    })
  }

  mixed(own: Standpoint, differences: readonly Difference[], factors: readonly number[], within = false): void {
    const senders = differences.map(({ author }) => author)
    this.clipped += factors.filter((factor) => factor < 1).length
    // Judge senders by our own factors. In a pairwise exchange the partner may have asked for a smaller one, which says nothing about how
    // far it is.
    const asked = this.factors(own, differences)
    const state = this.#after(own)
    // The distance beyond which a sender counts as far.
    const reach = farReach(
      clipRadius(state),
      differences.map(({ norm }) => norm),
      own.moved ?? 0,
    )
    this.#state = differences.length === 0 ? state : afterMix(state, senders, factors)
    for (const { author: sender, norm } of differences) setLatest(this.#lastNorms, sender, norm, FAR_SENDERS)
    if (differences.every(({ theirs }) => theirs !== undefined)) {
      // `stood` adds a point to this peer's past trajectory, near which a slow but honest sender is expected.
      if (!within) this.#laggards?.stood(own.mine, reach)
      this.#laggards?.heard(senders)
    }
    this.#judge(differences, asked)
  }

  /**
   * The norms of the other senders' differences in this averaging step. If they are too few for an outlier test, the latest norms of
   * earlier senders are added.
   */
  #others(sender: PeerId, differences: readonly Difference[]): readonly number[] {
    const here = new Map(differences.map((other) => [other.author, other.norm]))
    const norms: number[] = []
    for (const [other, norm] of here) if (other !== sender) norms.push(norm)
    if (here.size > CROWD_LEAST) return norms
    this.#lastNorms.forEach((norm, other) => {
      if (!here.has(other)) norms.push(norm)
    })
    return norms
  }

  #judge(differences: readonly Difference[], factors: readonly number[]): void {
    for (const [i, { author: sender }] of differences.entries()) setLatest(this.#lastFactors, sender, factors[i]!, FAR_SENDERS)
    for (const [i, { author: sender, norm, theirs }] of differences.entries()) {
      const isFar = factors[i]! <= FAR_FACTOR && isAmongNear([...this.#lastFactors].filter(([other]) => other !== sender))
      const strikes = this.#strikes.get(sender) ?? 0
      if (!isFar) this.#strike(sender, strikes - 1)
      else if (theirs === undefined || this.#laggards?.isLate(sender, theirs, norm) !== true) this.#strike(sender, strikes + 1)
    }
  }

  #strike(sender: PeerId, strikes: number): void {
    if (strikes > 0 && strikes < FAR_STRIKES) setLatest(this.#strikes, sender, strikes, FAR_SENDERS)
    else this.#strikes.delete(sender)
    if (strikes >= FAR_STRIKES) this.#onFar(sender)
  }

  #after({ moved }: Standpoint): ClipState {
    return moved === null ? this.#state : afterUpdates(this.#state, moved)
  }
}

function isAmongNear(others: readonly (readonly [PeerId, number])[]): boolean {
  const near = others.filter(([, factor]) => factor === 1)
  return others.length >= FAR_LEAST_OTHERS && near.length >= FAR_MAJORITY * others.length
}
