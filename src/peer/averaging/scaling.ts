/**
 * Everything that changes with the number of peers, as one pure function.
 *
 *   rate factor   Averaging N updates keeps the expected step and takes noise away, so more peers bear a higher learning rate: sqrt(peers / from),
 *                 from 1 to the manifest's cap. It falls at once and rises slowly, so that neither churn nor invented peers shake it.
 *   rollout size  Divided by the largest power of two within the peers and the manifest's `shrink`: all peers together then learn from about as
 *                 much at a time as one alone.
 *   period        Longer while rollouts are pooled, and with `stretch` in proportion to the peers beyond that many.
 *   step factor   The outer learning rate.
 *
 * Peers count for the first two only while averaging takes noise away: their replicas agree, and they learn from different samples.
 *
 * In rounds with a common start the step factor is that of average/rounds/step.ts, the peers are those of the last round, and rollouts are
 * divided among them without the manifest's asking.
 */

import { RATE_RISE } from '../../average/limits.ts'
import { NO_OUTER_STEP } from '../../average/outer.ts'
import { pooling } from '../../cooperation/manifest.ts'
import { hasTrials } from '../../envs/trials/option.ts'
import { SHARING_PERIOD_TIMES } from '../../settings/limits.ts'
import type { Manifest, ProgramManifest } from '../../wire/manifest.ts'
import { LEAST_SPLIT_BATCH, MAX_SPLIT } from './limits.ts'

/** Both include this peer, and neither is what another peer claims. */
export interface PeerCounts {
  /** Peers that take part in rounds. */
  readonly present: number
  /** Those whose snapshots passed the gate and were mixed lately, and that are not muted. */
  readonly mixed: number
}

export interface Measurements {
  /** The consensus distance is below the level at which learning suffers. */
  readonly replicasAgree: boolean
  /** This peer uses only its own rollouts at present, in a run that pools them while that pays. */
  readonly collectsAlone: boolean
  /** Updates between rounds: the manifest's, or what `--period auto` made of it. */
  readonly period: number
  /** The rate factor so far. */
  readonly rateFactor: number
  /** Absent: this peer takes no rounds with a common start at present. */
  readonly common?: CommonMeasurements | undefined
}

export interface CommonMeasurements {
  /** Of the last round. */
  readonly peers: number
  /** Iterations on this peer's share of a rollout that the next round has time for, whole or not. */
  readonly work: number
}

export interface Scaling {
  /** On the scheduled learning rate. */
  readonly rateFactor: number
  /** Rollouts are so many times smaller than the hyperparameters say, and minibatches so many. */
  readonly shrink: number
  readonly batchShrink: number
  /** In rounds with a common start: into how many shares a rollout is divided, and the iterations of the next round. */
  readonly split: number
  readonly iterations: number
  /** Updates between rounds, before `stretch`. */
  readonly period: number
  /** Rounds take so many times as long, in updates and in time. */
  readonly stretch: number
  /** On a replica's move from one mix to the next; 1: plain averaging. */
  readonly stepFactor: number
}

export type ScaledManifest =
  | (Pick<Manifest, 'averaging' | 'experience' | 'program'> & Partial<Pick<Manifest, 'algorithm' | 'environment'>>)
  | ProgramManifest

export function scaling(manifest: ScaledManifest, { present, mixed }: PeerCounts, measured: Measurements): Scaling {
  const { rate, shrink = 1, stretch, outer = NO_OUTER_STEP } = manifest.averaging
  // In an adaptive run the manifest says how peers average that do not pool. While they do, all make the same updates, and rounds only correct drift.
  const poolsForNow = pooling(manifest) === 'adaptive' && !measured.collectsAlone
  const peers = measured.common?.peers ?? (measured.replicasAgree && !poolsForNow ? mixed : 1)
  const wanted = rate === undefined ? 1 : Math.min(rate.cap, Math.max(1, Math.sqrt(peers / rate.from)))
  // Peers that always pool learn from whole rollouts.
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
  // Where a round has time for more, rollouts get longer before there are several.
  const iterations = Math.ceil(work / split)
  const shrink = (iterations * split) / work
  const batchSize = Number(manifest.algorithm?.hyperparameters.batchSize ?? 0)
  return { split, iterations, shrink, batchShrink: powerOfTwoWithin(Math.min(split, shrink, batchSize / LEAST_SPLIT_BATCH)) }
}

/** A rollout keeps the 1 / (1 - gamma lambda) steps over which advantages reach back: a shorter one would cut a late reward off from its cause. */
function mostSplit(manifest: ScaledManifest): number {
  const { shrink } = manifest.averaging
  if (manifest.program) return shrink ?? 1
  // It keeps whole trials as well.
  if (hasTrials(manifest.environment?.options ?? {})) return 1
  const { rolloutLength = 0, gamma = 1, lambda = 1 } = manifest.algorithm?.hyperparameters ?? {}
  return Math.min(shrink ?? MAX_SPLIT, Number(rolloutLength) * (1 - Number(gamma) * Number(lambda)))
}

function powerOfTwoWithin(most: number): number {
  let times = 1
  while (2 * times <= most) times *= 2
  return times
}
