/**
 * Pure functions that merge the peers' running normaliser statistics (as in VecNormalize), and convert critics between their scales. With
 * PopArt, a critic's output is in "units": a mean and a standard deviation of returns, which are derived from two of the normalisers.
 *
 * Most normalisers count all samples of a run, and hold other peers' statistics apart, so that a new report replaces the old one. The
 * critic's two, of rewards and of value targets, add other peers' statistics to their own, and fade both over a few rollouts. A report for
 * those two must therefore be merged in one round only, or it would count twice.
 *
 * A `Normaliser` has a sample `count`, a `mean`, and `m2`, the sum of squared deviations. `criticNormaliser` is the index of the first of
 * the critic's two, and is absent without PopArt.
 */
import { tensorOf } from '../../average/changes.ts'
import { arrayMaths } from '../../engines/wasm/kernels/arrays.ts'
import { pooled, sharedNoMoments, withCount } from '../../envs/wrappers/moments.ts'
import {
  isCentred,
  isCriticOutput,
  RAW_UNITS,
  rescaleCritic,
  VALUE_OPTIONS,
  type ValueUnits,
  valueUnits,
} from '../../envs/wrappers/values/units.ts'
import type { LearnerDescription } from '../../ports/learner.ts'
import type { Normaliser, Replica } from '../../ports/replica.ts'
import { GUEST_DEVIATIONS, GUEST_FADING, MOST_UNSCALED } from './limits.ts'

export type Model = Pick<LearnerDescription, 'slices' | 'criticNormaliser'>

/** Parameters, and the statistics that give the units of their critic. */
export type Normalised = Pick<Replica, 'parameters' | 'normalisers'>

/** Whether the normaliser at `index` is one of the two that give the critic's units. */
export function isOfCritic({ criticNormaliser: first }: Model, index: number): boolean {
  return first !== undefined && (index === first || index === first + 1)
}

/** Returns `normalisers` with the critic's two emptied, which leaves the statistics that can be merged again in later rounds. */
export function lasting(model: Model, normalisers: readonly Normaliser[]): readonly Normaliser[] {
  return normalisers.map((each, i) => (isOfCritic(model, i) || each.count === 0 ? sharedNoMoments(each.mean.length) : each))
}

function unitsOf({ criticNormaliser: first }: Model, normalisers: readonly Normaliser[]): ValueUnits {
  return first === undefined ? RAW_UNITS : valueUnits(normalisers[first]!, normalisers[first + 1]!, { ...VALUE_OPTIONS, popArt: true })
}

/** Whether the critic that has these statistics predicts the return of centred rewards. */
function centres({ criticNormaliser: first }: Model, normalisers: readonly Normaliser[]): boolean {
  return first !== undefined && isCentred(normalisers[first]!)
}

/** Converts the critic of `from`, in place, to the units that the statistics `to` give. */
export function convertCritic(model: Model, from: Normalised, to: readonly Normaliser[]): void {
  const [before, { mean, deviation }] = [unitsOf(model, from.normalisers), unitsOf(model, to)]
  if (deviation > 0) rescaleCritic(from.parameters, model.slices, before.deviation / deviation, (before.mean - mean) / deviation)
}

/**
 * Returns the parameter difference theirs - mine. The critics are compared in units of return, and their difference is given in the larger
 * of the two peers' units, because a first reward can make one peer's units a thousand times the other's.
 */
export function differenceOf(model: Model, theirs: Normalised, mine: Normalised): Float32Array {
  const [their, my] = [unitsOf(model, theirs.normalisers), unitsOf(model, mine.normalisers)]
  // If only one of the peers centres its rewards, the levels of their values cannot be compared.
  const gap = centres(model, theirs.normalisers) === centres(model, mine.normalisers) ? their.mean - my.mean : 0
  const unit = Math.max(their.deviation, my.deviation, Math.abs(gap)) || 1
  const difference = theirs.parameters.slice()
  rescaleCritic(difference, model.slices, their.deviation / unit, gap / unit)
  for (const slice of model.slices)
    arrayMaths().axpy(tensorOf(difference, slice), isCriticOutput(slice) ? -my.deviation / unit : -1, tensorOf(mine.parameters, slice))
  return difference
}

/** The median peer's statistics, among `own` and those `others` that have samples. The count is never below that of `own`. */
export function usualOf(own: Normaliser, others: readonly Normaliser[]): Normaliser {
  const heard = others.filter(({ count }) => count > 0)
  if (own.count === 0 || heard.length < 2) return own
  const middle = medianOf(
    withCount(own, 1),
    heard.map((each) => withCount(each, 1)),
  )
  return withCount(middle, Math.max(own.count, middleOf([own, ...heard].map(({ count }) => count))))
}

/** An untrusted peer's statistics, clamped. Their count is at most the `usual` one, and rises gradually from that of its `last` ones. */
export function bounded(guest: Normaliser, usual: Normaliser, last?: Normaliser): Normaliser {
  const most = Math.min(usual.count, (last?.count ?? 0) + Math.ceil(GUEST_FADING * usual.count))
  return clampedTo(withCount(guest, Math.min(guest.count, most)), usual)
}

/**
 * Caps the standard deviation, and the mean's distance from the `usual` one, at GUEST_DEVIATIONS usual standard deviations. An input that is
 * usually constant is not clamped, since it may name the level that a guest plays.
 */
export function clampedTo({ count, mean, m2 }: Normaliser, usual: Normaliser): Normaliser {
  const reach = usual.m2.map((squares) => GUEST_DEVIATIONS * Math.sqrt(squares / Math.max(1, usual.count)) || MOST_UNSCALED)
  return {
    count,
    mean: mean.map((value, i) => Math.min(usual.mean[i]! + reach[i]!, Math.max(usual.mean[i]! - reach[i]!, value))),
    m2: m2.map((value, i) => Math.min(value, count * reach[i]! * reach[i]!)),
  }
}

/** An excluded guest's statistics after one more of its messages. They fade, so that the replica's inputs do not jump. */
export function faded(normalisers: readonly Normaliser[]): readonly Normaliser[] {
  return normalisers.map((each) => withCount(each, Math.floor((1 - GUEST_FADING) * each.count)))
}

/**
 * The element-wise median of the means and variances of `own` and `others`, which must all have a count of 1. The median replaces an
 * untrusted peer's statistics for the critic, in which even a bounded error would accumulate over the rounds.
 */
export function medianOf(own: Normaliser, others: readonly Normaliser[]): Normaliser {
  const middle = (kind: 'mean' | 'm2'): Float64Array => own[kind].map((_, i) => middleOf([own, ...others].map((each) => each[kind][i]!)))
  return { count: 1, mean: middle('mean'), m2: middle('m2') }
}

/**
 * Sorts `values` in place and returns their median. With an even count, the result is the middle value that is nearer to `values[0]`, where
 * callers put this peer's own value.
 */
export function middleOf(values: number[]): number {
  const own = values[0]!
  // Insertion sort, because the built-in sort allocates, and each round takes a median of a few values per block of 64 parameters.
  for (let i = 1; i < values.length; i++) {
    const value = values[i]!
    let at = i
    for (; at > 0 && values[at - 1]! > value; at--) values[at] = values[at - 1]!
    values[at] = value
  }
  return Math.min(values[values.length >> 1]!, Math.max(values[(values.length - 1) >> 1]!, own))
}

/**
 * Returns the other peers' pooled `statistics`, with the critic's two normalisers replaced by those pooled from one round's `senders`. An
 * untrusted sender contributes the median instead of its own values.
 */
export function withCritics(
  model: Model,
  statistics: readonly Normaliser[],
  own: readonly Normaliser[],
  senders: readonly { readonly normalisers: readonly Normaliser[]; readonly isGuest: boolean }[],
): readonly Normaliser[] {
  // Once a trusted peer has stopped centring its rewards, every peer follows, and the statistics of centred values are outdated.
  // Guests' statistics are dropped meanwhile, because liars could be the majority of those that remain.
  const uncentred = senders.filter(({ normalisers, isGuest }) => !isGuest && !centres(model, normalisers))
  const current = uncentred.length > 0 && senders.some(({ normalisers }) => centres(model, normalisers)) ? uncentred : senders
  return statistics.map((lasts, i) => {
    if (!isOfCritic(model, i)) return lasts
    // Statistics without samples have a mean of 0, which must not enter a median. An untrusted sender counts only once this peer has
    // samples of its own to compare with.
    const heard = current.filter(({ normalisers, isGuest }) => normalisers[i]!.count > 0 && (!isGuest || own[i]!.count > 0))
    const given = heard.map(({ normalisers }) => withCount(normalisers[i]!, 1))
    const middle = heard.some(({ isGuest }) => isGuest) && medianOf(withCount(own[i]!, 1), given)
    const used = given.map((each, j) => (heard[j]!.isGuest && middle) || each)
    return pooled(used, lasts.mean.length)
  })
}
