/**
 * Computes the next round's starting parameters from the peers' contributions to this round, which are the changes that their training made
 * to their parameters. The changes are combined into a common step, which is their mean times a step factor. The function is pure, so peers
 * with the same contributions in the same order get bit-identical results.
 *
 * The peers' starts can differ if a message reached only some of them, or if one averaged with an untrusted peer. The starts are then
 * averaged, and the common step is added to their mean, so their difference is never multiplied by the step factor. A start that lags by
 * several rounds is ignored instead, along with its change.
 */

import { meanOf } from '../../average/distance.ts'
import { type CommonStep, commonStep, type ParameterGroup } from '../../average/rounds/step.ts'
import { RunningMoments } from '../../envs/wrappers/moments.ts'
import type { RoundStart } from '../../ports/learner.ts'
import type { Normaliser } from '../../ports/replica.ts'
import type { Contributed } from './contribution.ts'
import { LAG_ROUNDS } from './limits.ts'

export interface NextRound {
  readonly start: RoundStart
  readonly step: CommonStep
  /** The contributions that went into the step. */
  readonly counted: readonly Contributed[]
}

/**
 * `contributions` must be sorted by sender, and `own` is this peer's start. Returns null if this peer knows the starting parameters of none
 * of the counted contributions.
 */
export function nextRound(
  groups: readonly ParameterGroup[],
  contributions: readonly Contributed[],
  own: Float32Array,
  ownDigest: number,
): NextRound | null {
  const furthest = Math.max(...contributions.map(({ scheduleSteps }) => scheduleSteps))
  const lag = LAG_ROUNDS * contributions.reduce((sum, { steps }) => sum + steps, 0)
  const counted = contributions.filter(({ scheduleSteps }) => scheduleSteps + lag >= furthest)
  const known = new Map(contributions.flatMap(({ digest, body }) => (body.start === null ? [] : [[digest, body.start] as const])))
  known.set(ownDigest, own)
  const starts = counted.flatMap(({ digest }) => known.get(digest) ?? [])
  if (starts.length === 0) return null
  const start = new Set(starts).size === 1 ? starts[0]! : Float32Array.from(meanOf(starts))
  const parameters = new Float32Array(start.length)
  const changes = counted.map(({ steps, body: { change } }) => ({ steps, change }))
  const step = commonStep(groups, changes, start, parameters)
  const normalisers = counted[0]!.body.normalisers.map((_, i) => meanNormaliser(counted.map(({ body }) => body.normalisers[i]!)))
  return { start: { parameters, normalisers, scheduleSteps: furthest + step.steps }, step, counted }
}

/**
 * Merges the peers' normalisers. Each holds the last merged statistics plus its own new samples. The result has the mean and variance of
 * all of them, and their mean count, so that the shared samples count only once.
 */
function meanNormaliser(parts: readonly Normaliser[]): Normaliser {
  const moments = new RunningMoments(parts[0]!.mean.length)
  moments.setOthers(parts)
  const { count, mean, m2 } = moments.others()
  const share = Math.round(count / parts.length)
  return { count: share, mean, m2: m2.map((value) => (value * share) / Math.max(1, count)) }
}
