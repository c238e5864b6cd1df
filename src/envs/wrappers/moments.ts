/**
 * The running mean and variance of a stream of vectors, in float64 (Chan, Golub and LeVeque 1983, for combining the moments of parts). This
 * peer's own samples and those of other peers are kept apart, so that neither is ever counted twice.
 */
import { GrapevineError } from '../../util/errors.ts'
import type { StateArray } from '../contract/memory.ts'

/** `count` samples of `mean.length` values each; `m2` is the sum of squared deviations. */
export interface Moments {
  readonly count: number
  readonly mean: Float64Array
  readonly m2: Float64Array
}

export function noMoments(size: number): Moments {
  return { count: 0, mean: new Float64Array(size), m2: new Float64Array(size) }
}

const EMPTY = new Map<number, Moments>()

/**
 * Like `noMoments`, but all callers get the same object and must not write to it. This saves memory in the records that are kept for every
 * other peer.
 */
export function sharedNoMoments(size: number): Moments {
  if (!EMPTY.has(size)) EMPTY.set(size, noMoments(size))
  return EMPTY.get(size)!
}

/** Moments with the same mean and variance, as if they came from `count` samples. Moments without any sample stay empty. */
export function withCount(moments: Moments, count: number): Moments {
  if (moments.count === 0 || moments.count === count) return moments
  const share = count / moments.count
  return { count, mean: moments.mean, m2: moments.m2.map((value) => value * share) }
}

/** The moments of the samples of all `parts`, which have `size` values each. */
export function pooled(parts: readonly Moments[], size: number): Moments {
  const { mean, m2 } = noMoments(size)
  return { count: parts.reduce((sum, part) => (part.count > 0 ? merge(mean, m2, sum, part.mean, part.m2, part.count) : sum), 0), mean, m2 }
}

/**
 * The moments of the samples of `all` that are not in `part`. If `all` does not really include `part`, a variance could come out negative,
 * and is then set to 0.
 */
export function without(all: Moments, part: Moments): Moments {
  if (part.count === 0) return all
  if (part.count >= all.count) return noMoments(all.mean.length)
  const mean = all.mean.slice()
  const m2 = all.m2.slice()
  const count = merge(
    mean,
    m2,
    all.count,
    part.mean,
    part.m2.map((value) => -value),
    -part.count,
  )
  return { count, mean, m2: m2.map((value) => Math.max(0, value)) }
}

export class RunningMoments {
  readonly size: number
  /** While true, `add` does nothing. This is used for evaluation. */
  frozen = false
  /**
   * The part of the other peers' moments that came from a copied or restored model, as fixed by `keepOthers`. `setReported` adds the peers'
   * later reports to this part.
   */
  #kept: readonly Moments[] = []
  /**
   * True while the next rollout is being collected before the learner has finished with the previous one. `add` then keeps its samples
   * apart until `commit`, and `read` and `all` include those samples only while this is true.
   */
  isStaging = false
  #staged: RunningMoments | null = null
  /** The arrays to save and restore: all state except the flags and the staged samples. */
  readonly memory: readonly StateArray[]
  /** The sample counts: this peer's own, then other peers'. */
  readonly #count = new Float64Array(2)
  readonly #ownMean: Float64Array
  readonly #ownM2: Float64Array
  readonly #othersMean: Float64Array
  readonly #othersM2: Float64Array
  readonly #batchMean: Float64Array
  readonly #batchM2: Float64Array

  constructor(size: number) {
    this.size = size
    const array = (): Float64Array => new Float64Array(size)
    this.#ownMean = array()
    this.#ownM2 = array()
    this.#othersMean = array()
    this.#othersM2 = array()
    this.#batchMean = array()
    this.#batchM2 = array()
    this.memory = [this.#count, this.#ownMean, this.#ownM2, this.#othersMean, this.#othersM2]
  }

  /** A copy of this peer's own moments, which are sent to other peers. */
  own(): Moments {
    return { count: this.#count[0]!, mean: this.#ownMean.slice(), m2: this.#ownM2.slice() }
  }

  /** A copy of the other peers' combined moments. */
  others(): Moments {
    return { count: this.#count[1]!, mean: this.#othersMean.slice(), m2: this.#othersM2.slice() }
  }

  /** A copy of the combined moments of this peer and the others. A peer that joins the run begins with these. */
  all(): Moments {
    const { count, mean, m2 } = this.own()
    return { count: this.#withRest(mean, m2, count), mean, m2 }
  }

  /** Replaces this peer's own moments, for example from a checkpoint. */
  setOwn(moments: Moments): void {
    this.#check(moments)
    this.#count[0] = moments.count
    this.#ownMean.set(moments.mean)
    this.#ownM2.set(moments.m2)
  }

  /** Adds the samples of one of this peer's actor threads to this peer's own moments. */
  addOwn({ count, mean, m2 }: Moments): void {
    if (count > 0) this.#count[0] = merge(this.#ownMean, this.#ownM2, this.#count[0]!, mean, m2, count)
  }

  /**
   * Replaces the other peers' moments with the combination of `parts`, one per peer. Throws `moments` if a part has another size or is not
   * finite.
   */
  setOthers(parts: readonly Moments[]): void {
    for (const part of parts) this.#check(part)
    const { count, mean, m2 } = pooled(parts, this.size)
    this.#count[1] = count
    this.#othersMean.set(mean)
    this.#othersM2.set(m2)
  }

  /**
   * Sets the other peers' moments to those fixed by `keepOthers`, combined with the reports in `parts`. Earlier reports are replaced.
   * Throws like `setOthers`.
   */
  setReported(parts: readonly Moments[]): void {
    this.setOthers([...this.#kept, ...parts])
  }

  /** Fixes the other peers' current moments as the base to which `setReported` adds their later reports. */
  keepOthers(): void {
    this.#kept = [this.others()]
  }

  /**
   * Takes over the statistics of another peer's model. If those statistics already include this peer's own samples (`holdsOwn`), these
   * samples are not counted twice, so `all()` equals `moments` afterwards.
   */
  adopt(moments: Moments, holdsOwn: boolean): void {
    this.#check(moments)
    const rest = holdsOwn ? without(moments, this.own()) : moments
    const fits = moments.count === 0 || (rest.count > 0 && rest.m2.every((value, i) => value > 0 || moments.m2[i] === 0))
    if (!fits) this.setOwn(noMoments(this.size))
    this.setOthers([fits ? rest : moments])
    this.keepOthers()
  }

  /** Makes `moments` this peer's own moments, and drops those of the other peers. */
  replace(moments: Moments): void {
    this.setOwn(moments)
    this.setOthers([])
    this.#kept = []
  }

  /** Merges all moments into this peer's own, and caps their count at `samples`, so that later samples weigh more. */
  fade(samples: number): void {
    const { count, mean, m2 } = this.all()
    const kept = Math.min(count, samples)
    this.replace({ count: kept, mean, m2: m2.map((value) => (count === 0 ? 0 : (value * kept) / count)) })
  }

  /** Adds the first `rows` samples of `values` [rows, size]. */
  add(values: Float32Array | Float64Array, rows: number): void {
    if (this.frozen || rows === 0) return
    this.#describe(values, rows)
    if (this.isStaging) this.#staged ??= new RunningMoments(this.size)
    const into = this.isStaging ? this.#staged! : this
    into.#count[0] = merge(into.#ownMean, into.#ownM2, into.#count[0]!, this.#batchMean, this.#batchM2, rows)
  }

  /** Writes the moments of a batch to `#batchMean` and `#batchM2`. */
  #describe(values: Float32Array | Float64Array, rows: number): void {
    const { size } = this
    const mean = this.#batchMean
    const m2 = this.#batchM2
    const end = rows * size
    for (let i = 0; i < size; i++) {
      let sum = 0
      for (let at = i; at < end; at += size) sum += values[at]!
      const middle = sum / rows
      let squares = 0
      for (let at = i; at < end; at += size) squares += (values[at]! - middle) * (values[at]! - middle)
      mean[i] = middle
      m2[i] = squares
    }
  }

  /** Adds the staged samples to this peer's own moments. */
  commit(): void {
    if (this.#staged !== null) this.addOwn(this.#staged.own())
    this.#staged = null
  }

  /** Writes the mean and variance over all samples, own and other peers'. Before the first sample they are 0 and 1. Returns the count. */
  read(mean: Float64Array, variance: Float64Array): number {
    for (let i = 0; i < this.size; i++) {
      mean[i] = this.#ownMean[i]!
      variance[i] = this.#ownM2[i]!
    }
    const count = this.#withRest(mean, variance, this.#count[0]!)
    if (count === 0) mean.fill(0)
    for (let i = 0; i < variance.length; i++) variance[i] = count === 0 ? 1 : variance[i]! / count
    return count
  }

  /** Merges other peers' samples and the visible staged ones into a copy of the own moments, and returns the combined count. */
  #withRest(mean: Float64Array, m2: Float64Array, own: number): number {
    const others = this.#count[1]!
    const count = others === 0 ? own : merge(mean, m2, own, this.#othersMean, this.#othersM2, others)
    const staged = this.isStaging ? this.#staged : null
    return staged === null ? count : merge(mean, m2, count, staged.#ownMean, staged.#ownM2, staged.#count[0]!)
  }

  #check({ count, mean, m2 }: Moments): void {
    const sound =
      Number.isFinite(count) &&
      count >= 0 &&
      mean.length === this.size &&
      m2.length === this.size &&
      mean.every(Number.isFinite) &&
      m2.every((value) => value >= 0 && value < Number.POSITIVE_INFINITY)
    if (!sound)
      throw new GrapevineError(
        'moments',
        'local',
        `Moments of ${mean.length} values with count ${count} do not fit a normaliser of ${this.size} values.`,
      )
  }
}

/** Merges (mean, m2, count) into (intoMean, intoM2, intoCount), and returns the combined count. */
function merge(
  intoMean: Float64Array,
  intoM2: Float64Array,
  intoCount: number,
  mean: Float64Array,
  m2: Float64Array,
  count: number,
): number {
  const total = intoCount + count
  const share = count / total
  for (let i = 0; i < intoMean.length; i++) {
    const apart = mean[i]! - intoMean[i]!
    intoMean[i]! += apart * share
    intoM2[i]! += m2[i]! + apart * apart * intoCount * share
  }
  return total
}
