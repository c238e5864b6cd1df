/**
 * Self-centred clipping: how far the snapshots of others may move this peer. Whatever mixes asks for factors, then tells what was mixed. One instance
 * serves everything that mixes in a peer, because the radius is learned from how far the peer moves by itself between any two mixes
 * (average/robust.ts). Where a codec sends a share of the coordinates the radius is the same: each of them drifts apart for as many rounds more
 * until its turn comes.
 */
import { CROWD_LEAST, FAR_AUTHORS, FAR_FACTOR, FAR_LEAST_OTHERS, FAR_MAJORITY, FAR_STRIKES } from '../../average/limits.ts'
import {
  afterMix,
  afterUpdates,
  type ClipState,
  clipFactor,
  clipRadius,
  crowdFactor,
  farReach,
  NEW_CLIP_STATE,
} from '../../average/robust.ts'
import type { PeerId } from '../../ports/network.ts'
import { setLatest } from '../../util/latest.ts'
import type { Laggards } from './laggards.ts'

export interface Difference {
  readonly author: PeerId
  /** Euclidean norm of Q(theirs) - Q(mine), both of the moment when theirs came. */
  readonly norm: number
  /** Q(theirs) [n] as it came, where it is at hand. */
  readonly theirs?: Float32Array
}

/** What a difference is taken from. */
export interface Standpoint {
  /** How far our own updates moved us since the last mix; null: not known. */
  readonly moved: number | null
  /** Q(mine) [n]. */
  readonly mine: Float32Array
}

export interface Clip {
  /** In [0, 1] for each: what the difference is multiplied by. */
  factors(own: Standpoint, differences: readonly Difference[]): readonly number[]
  /** To be called after each mix by these factors, and after a round in which nothing more was mixed. `within`: the round is not over yet. */
  mixed(own: Standpoint, differences: readonly Difference[], factors: readonly number[], within?: boolean): void
}

/** Every peer is trusted. A difference that is not finite still counts for nothing. */
export const NO_CLIP: Clip = {
  factors: (_own, differences) => differences.map(({ norm }) => (Number.isFinite(norm) ? 1 : 0)),
  mixed: () => undefined,
}

export class SelfCentredClip implements Clip {
  #state: ClipState = NEW_CLIP_STATE
  /** By author, the longest ago mixed first. */
  readonly #lastFactors = new Map<PeerId, number>()
  /** By author. */
  readonly #lastNorms = new Map<PeerId, number>()
  /** By author, in how many more mixes it was far than it was not; above 0. */
  readonly #strikes = new Map<PeerId, number>()
  readonly #onFar: (author: PeerId) => void
  readonly #laggards: Laggards | null
  /** Differences shortened so far. */
  clipped = 0

  /**
   * `onFar` is told of an author that stood far from this peer, while most others were near, in FAR_STRIKES more mixes than it did not: honest
   * peers are far now and then. After a partition heals most authors are far, and it is told of none. With `laggards`, authors that only lag are
   * left out as well.
   */
  constructor(onFar: (author: PeerId) => void = () => undefined, laggards: Laggards | null = null) {
    this.#onFar = onFar
    this.#laggards = laggards
  }

  /** Infinite until our own updates moved us once. */
  get radius(): number {
    return clipRadius(this.#state)
  }

  factors(own: Standpoint, differences: readonly Difference[]): readonly number[] {
    const radius = clipRadius(this.#after(own))
    return differences.map(({ author, norm }) => {
      const beside = own.moved === null || norm <= own.moved ? 1 : crowdFactor(norm, this.#others(author, differences), own.moved)
      return Math.min(beside, clipFactor(norm, radius))
    })
  }

  mixed(own: Standpoint, differences: readonly Difference[], factors: readonly number[], within = false): void {
    const authors = differences.map(({ author }) => author)
    this.clipped += factors.filter((factor) => factor < 1).length
    // In an exchange the partner may have asked for a smaller factor, which does not tell how far it is.
    const asked = this.factors(own, differences)
    const state = this.#after(own)
    const reach = farReach(
      clipRadius(state),
      differences.map(({ norm }) => norm),
      own.moved ?? 0,
    )
    this.#state = differences.length === 0 ? state : afterMix(state, authors, factors)
    for (const { author, norm } of differences) setLatest(this.#lastNorms, author, norm, FAR_AUTHORS)
    if (differences.every(({ theirs }) => theirs !== undefined)) {
      if (!within) this.#laggards?.stood(own.mine, reach)
      this.#laggards?.heard(authors)
    }
    this.#judge(differences, asked)
  }

  /** How far others than this author are from us: in this mix, and, where those are too few for a crowd, the rest when they were mixed last. */
  #others(author: PeerId, differences: readonly Difference[]): readonly number[] {
    const here = new Map(differences.map((other) => [other.author, other.norm]))
    const norms: number[] = []
    for (const [other, norm] of here) if (other !== author) norms.push(norm)
    if (here.size > CROWD_LEAST) return norms
    this.#lastNorms.forEach((norm, other) => {
      if (!here.has(other)) norms.push(norm)
    })
    return norms
  }

  #judge(differences: readonly Difference[], factors: readonly number[]): void {
    for (const [i, { author }] of differences.entries()) setLatest(this.#lastFactors, author, factors[i]!, FAR_AUTHORS)
    for (const [i, { author, norm, theirs }] of differences.entries()) {
      const isFar = factors[i]! <= FAR_FACTOR && isAmongNear([...this.#lastFactors].filter(([other]) => other !== author))
      const strikes = this.#strikes.get(author) ?? 0
      if (!isFar) this.#strike(author, strikes - 1)
      else if (theirs === undefined || this.#laggards?.isLate(author, theirs, norm) !== true) this.#strike(author, strikes + 1)
    }
  }

  #strike(author: PeerId, strikes: number): void {
    if (strikes > 0 && strikes < FAR_STRIKES) setLatest(this.#strikes, author, strikes, FAR_AUTHORS)
    else this.#strikes.delete(author)
    if (strikes >= FAR_STRIKES) this.#onFar(author)
  }

  #after({ moved }: Standpoint): ClipState {
    return moved === null ? this.#state : afterUpdates(this.#state, moved)
  }
}

function isAmongNear(others: readonly (readonly [PeerId, number])[]): boolean {
  const near = others.filter(([, factor]) => factor === 1)
  return others.length >= FAR_LEAST_OTHERS && near.length >= FAR_MAJORITY * others.length
}
