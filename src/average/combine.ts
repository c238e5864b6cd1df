/**
 * Robust aggregation rules, which combine the differences (theirs - mine) of one averaging step into this peer's parameter change. This
 * peer's own parameters always count as one vote, with a difference of 0.
 * - `none`, `clip`: the mean. With `clip`, the differences are first scaled by their clip factors (robust.ts).
 * - `trimmed`: the coordinate-wise mean without the lowest and the highest quarter of the votes.
 * - `median`: the coordinate-wise median.
 *
 * The last two preserve the swarm's mean only approximately. `median` differs from the mean with two or more neighbours, `trimmed` with
 * three or more. [coordinate median and trimmed mean: Yin et al., arXiv 1803.01498]
 */
import { GrapevineError } from '../util/errors.ts'
import { broadcastDelta, requireSnapshots } from './broadcast.ts'
import { TRIMMED_SHARE } from './limits.ts'

export const ROBUST_RULES = ['clip', 'none', 'median', 'trimmed'] as const

export type RobustRule = (typeof ROBUST_RULES)[number]

/** Throws `unknown_robust_rule` (fault local, because the name is validated when a run is created or joined). */
export function robustRule(name: string): RobustRule {
  const rule = ROBUST_RULES.find((known) => known === name)
  if (rule !== undefined) return rule
  const known = ROBUST_RULES.join(', ')
  throw new GrapevineError('unknown_robust_rule', 'local', `Robust rule "${name}" is not known here; choose one of ${known}.`, { name })
}

/**
 * Combines the differences c_j (theirs_j - mine) by `rule` and writes the result to `out`; all vectors are [n]. `factors` are the clip
 * factors c [k]. A factor of 0 marks a non-finite snapshot, which counts as a difference of 0. `out` may be `mine` or one of `theirs`.
 * Throws `shape` (fault local).
 */
export function robustDelta(
  rule: RobustRule,
  theirs: readonly Float32Array[],
  mine: Float32Array,
  out: Float32Array,
  factors: readonly number[],
): void {
  if (rule === 'none' || rule === 'clip') {
    broadcastDelta(theirs, mine, out, factors)
    return
  }
  const n = mine.length
  requireSnapshots(theirs, n, out, factors)
  const votes = theirs.length + 1
  // With an even number of votes, the median is the mean of the two middle ones.
  const dropped = rule === 'median' ? Math.floor((votes - 1) / 2) : Math.floor(TRIMMED_SHARE * votes)
  const kept = votes - 2 * dropped
  const sorted = new Float64Array(votes)
  for (let i = 0; i < n; i++) {
    const own = mine[i]!
    sorted[0] = 0
    for (let j = 0; j < theirs.length; j++) {
      const vote = factors[j] === 0 ? 0 : factors[j]! * (theirs[j]![i]! - own)
      let at = j + 1
      for (; at > 0 && sorted[at - 1]! > vote; at--) sorted[at] = sorted[at - 1]!
      sorted[at] = vote
    }
    let sum = 0
    for (let vote = dropped; vote < votes - dropped; vote++) sum += sorted[vote]!
    out[i] = sum / kept
  }
}
