/**
 * The selection rule of population-based training, as pure functions [DexPBT, arXiv 2305.12127]. Past scores only suggest which rival a
 * candidate might copy. The candidate is compared with what the others scored after no more steps than its own, so neither speed nor an
 * early start counts. Both then play the same fresh episodes, and that check decides whether it copies the rival.
 */
import type { Finding, Score } from '../../ports/search.ts'
import { CHECK_ERRORS, CLAIM_ERRORS, LEAST_MEMBERS, NOMINATION_ERRORS, SELECTIONS } from './limits.ts'

/** The number of candidates per peer in a search of `peers` peers. */
export function membersEach(peers: number): number {
  return Math.ceil(LEAST_MEMBERS / peers)
}

/**
 * A candidate's steps between two of its scores. The results for 4, 2 and 1 candidates are multiples of each other, so scores fall on the
 * same steps.
 */
export function turnSteps(horizonSteps: number, members: number): number {
  return horizonSteps / (SELECTIONS * members)
}

export interface Nominee<Other> {
  readonly other: Other
  /** The nominee's latest score at no more steps than the judged candidate has. */
  readonly claim: Score
}

/**
 * The other candidates that a candidate with the latest score `own` should be compared with on fresh episodes, in order. Empty unless the
 * candidate is in the worse half. Only those clearly ahead are listed, best first. But the very first is chosen among the best quarter by
 * `pick` in [0, 1), so that not all candidates copy the same rival.
 */
export function nominees<Other extends { readonly scores: readonly Score[] }>(
  own: Score,
  others: readonly Other[],
  horizonSteps: number,
  pick: number,
): Nominee<Other>[] {
  // Allow half a turn (the steps between two scores) of slack, because a turn ends with an update, a little after its nominal steps.
  const steps = own.steps + turnSteps(horizonSteps, LEAST_MEMBERS) / 2
  const rivals = others.flatMap((other) => {
    const claim = other.scores.findLast((score) => score.steps <= steps)
    return claim === undefined ? [] : [{ other, claim }]
  })
  const population = rivals.length + 1
  if (rivals.filter(({ claim }) => claim.mean < own.mean).length >= Math.floor(population / 2)) return []
  const ahead = rivals
    .filter(({ claim }) => claim.mean - own.mean > NOMINATION_ERRORS * Math.sqrt(claim.error * claim.error + own.error * own.error))
    .sort((a, b) => b.claim.mean - a.claim.mean)
  const first = ahead.splice(Math.floor(pick * Math.min(ahead.length, Math.ceil(population / 4))), 1)
  return [...first, ...ahead]
}

/**
 * Compares the returns [episodes] of a candidate (`own`) and its challenger (`candidate`) on the same episodes. `claimed` is the mean that
 * the challenger's peer reported, or null if it was measured locally.
 */
export function finding(own: Float64Array, candidate: Float64Array, claimed: number | null): Finding {
  const played = meanAndError(candidate)
  if (!Number.isFinite(played.mean)) return 'overstated'
  if (claimed !== null && claimed - played.mean > CLAIM_ERRORS * played.error + ROUNDING * Math.abs(played.mean)) return 'overstated'
  const gain = meanAndError(candidate.map((value, i) => value - own[i]!))
  return gain.mean > CHECK_ERRORS * gain.error ? 'better' : 'no_better'
}

/** The relative amount by which equal returns may differ, because scores are rounded for sending and machines round differently. */
const ROUNDING = 1e-3

/** The mean of at least two values, and its standard error. */
export function meanAndError(values: Float64Array): Omit<Score, 'steps'> {
  const { length } = values
  const mean = values.reduce((sum, value) => sum + value, 0) / length
  const squares = values.reduce((sum, value) => sum + (value - mean) * (value - mean), 0)
  return { mean, error: Math.sqrt(squares / (length - 1) / length) }
}
