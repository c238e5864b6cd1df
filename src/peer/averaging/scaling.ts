/**
 * Computes everything that changes with the number of peers, as one pure function.
 *
 * - Learning-rate multiplier: averaging N updates keeps the expected step but reduces its noise, so more peers allow a higher rate. It is
 *   sqrt(peers / from), between 1 and the manifest's cap. It falls immediately and rises slowly, so that neither churn nor fake peers
 *   destabilise it.
 * - Rollout size: it is divided by the largest power of two that exceeds neither the number of peers nor the manifest's `shrink`. All peers
 *   together then collect about as much per iteration as one would alone.
 * - Period: in a run that shares rollouts only while that is faster, it is longer while they are shared. Above `stretch` peers, it also
 *   grows in proportion to their number.
 * - Step factor: the multiplier for a whole round's change (the outer optimiser's learning rate).
 *
 * Other peers count towards the first two only while the replicas agree, and not while a run shares rollouts only because that is faster.
 *
 * In rounds with a common start, where peers train from the same weights and then all take one common step, the peer count is that of the
 * last round. Rollouts are then divided among the peers even if the manifest has no `shrink`.
 */

import { RATE_RISE } from '../../average/limits.ts'
import { NO_OUTER_STEP } from '../../average/outer.ts'
import { pooling } from '../../cooperation/manifest.ts'
import { hasTrials } from '../../envs/trials/option.ts'
import { traceStepsOf } from '../../learn/sizes/sizes.ts'
import { SHARING_PERIOD_TIMES } from '../../settings/limits.ts'
import type { Manifest, ProgramManifest } from '../../wire/manifest.ts'
import { LEAST_SPLIT_BATCH, MAX_SPLIT } from './limits.ts'

/** Both counts include this peer, and both are observed locally rather than reported by another peer. */
export interface PeerCounts {
  /** Peers that take part in rounds. */
  readonly present: number
  /** Peers that are not muted, and whose snapshots were recently validated and averaged. */
  readonly mixed: number
}

export interface Measurements {
  /** The consensus distance is below the level at which learning suffers. */
  readonly replicasAgree: boolean
  /** True if this peer currently uses only its own rollouts, in a run that shares them while that is faster. */
  readonly collectsAlone: boolean
  /** The updates between rounds: the manifest's value, or the current value under `--period auto`. */
  readonly period: number
  /** The current learning-rate multiplier. */
  readonly rateFactor: number
  /** Absent unless this peer is currently in rounds with a common start. */
  readonly common?: CommonMeasurements | undefined
}

export interface CommonMeasurements {
  /** The number of peers in the last round. */
  readonly peers: number
  /** How many iterations on this peer's share of a rollout the next round has time for. It may be fractional. */
  readonly work: number
}

export interface Scaling {
  /** The multiplier for the scheduled learning rate. */
  readonly rateFactor: number
  /** The factor by which rollouts are smaller than the hyperparameters specify. `batchShrink` is the same for minibatches. */
  readonly shrink: number
  readonly batchShrink: number
  /**
   * For rounds with a common start: the number of shares that a rollout is divided into. `iterations` is the number of iterations in the
   * next round.
   */
  readonly split: number
  readonly iterations: number
  /** Updates between rounds, before `stretch`. */
  readonly period: number
  /** The factor by which rounds are lengthened, both in updates and in time. */
  readonly stretch: number
  /** The multiplier for a replica's change from one averaging step to the next. 1 is plain averaging. */
  readonly stepFactor: number
}

export type ScaledManifest =
  | (Pick<Manifest, 'averaging' | 'experience' | 'program'> & Partial<Pick<Manifest, 'algorithm' | 'environment'>>)
  | ProgramManifest

export function scaling(manifest: ScaledManifest, { present, mixed }: PeerCounts, measured: Measurements): Scaling {
  const { rate, shrink = 1, stretch, outer = NO_OUTER_STEP } = manifest.averaging
  // In an `adaptive` run, peers share rollouts only while that is faster. The manifest's averaging settings are meant for peers that do not
  // share rollouts. While peers do share them, all make the same updates, and averaging only corrects drift.
  const poolsForNow = pooling(manifest) === 'adaptive' && !measured.collectsAlone
  const peers = measured.common?.peers ?? (measured.replicasAgree && !poolsForNow ? mixed : 1)
  const wanted = rate === undefined ? 1 : Math.min(rate.cap, Math.max(1, Math.sqrt(peers / rate.from)))
  // Peers that always share rollouts keep the full rollout size.
  const times = pooling(manifest) === 'always' ? 1 : powerOfTwoWithin(Math.min(peers, shrink))
  return {
    rateFactor: Math.min(wanted, measured.rateFactor * RATE_RISE),
    ...(measured.common === undefined ? { shrink: times, batchShrink: times, split: 1, iterations: 1 } : sizes(manifest, measured.common)),
    period: measured.period * (poolsForNow ? SHARING_PERIOD_TIMES : 1),
    stretch: stretch === undefined ? 1 : Math.max(1, present / stretch),
    stepFactor: outer.learningRate,
  }
}

function sizes(
  manifest: ScaledManifest,
  { peers, work }: CommonMeasurements,
): Pick<Scaling, 'shrink' | 'batchShrink' | 'split' | 'iterations'> {
  const split = powerOfTwoWithin(Math.min(peers, MAX_SPLIT, mostSplit(manifest)))
  // If a round has time for more work, rollouts first grow back to full size, and only then does the number of iterations rise.
  const iterations = Math.ceil(work / split)
  const shrink = (iterations * split) / work
  const batchSize = Number(manifest.algorithm?.hyperparameters.batchSize ?? 0)
  return { split, iterations, shrink, batchShrink: powerOfTwoWithin(Math.min(split, shrink, batchSize / LEAST_SPLIT_BATCH)) }
}

/**
 * The largest factor by which a rollout may be shortened. It must keep the 1 / (1 - gamma lambda) steps that GAE looks across, or a late
 * reward would be cut off from its cause.
 */
function mostSplit(manifest: ScaledManifest): number {
  const { shrink } = manifest.averaging
  if (manifest.program) return shrink ?? 1
  // A meta-learning rollout must contain whole trials (series of episodes on one variant of the environment), so it is never shortened.
  if (hasTrials(manifest.environment?.options ?? {})) return 1
  const { hyperparameters = {} } = manifest.algorithm ?? {}
  return Math.min(shrink ?? MAX_SPLIT, Number(hyperparameters.rolloutLength ?? 0) / traceStepsOf(hyperparameters))
}

function powerOfTwoWithin(most: number): number {
  let times = 1
  while (2 * times <= most) times *= 2
  return times
}
