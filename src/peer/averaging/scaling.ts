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
 */
import { RATE_RISE } from '../../average/limits.ts'
import { NO_OUTER_STEP } from '../../average/outer.ts'
import { SHARING_PERIOD_TIMES } from '../../settings/limits.ts'
import type { Manifest, ProgramManifest } from '../../wire/manifest.ts'
import { pools, sharingOf } from '../sharing/mode.ts'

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
}

export interface Scaling {
  /** On the scheduled learning rate. */
  readonly rateFactor: number
  /** Rollouts and batches are so many times smaller than the hyperparameters say. */
  readonly shrink: number
  /** Updates between rounds, before `stretch`. */
  readonly period: number
  /** Rounds take so many times as long, in updates and in time. */
  readonly stretch: number
  /** On a replica's move from one mix to the next; 1: plain averaging. */
  readonly stepFactor: number
}

export type ScaledManifest = Pick<Manifest, 'averaging' | 'experience'> | ProgramManifest

export function scaling(manifest: ScaledManifest, { present, mixed }: PeerCounts, measured: Measurements): Scaling {
  const { rate, shrink = 1, stretch, outer = NO_OUTER_STEP } = manifest.averaging
  const sharing = sharingOf(manifest)
  // With `auto` the manifest says how peers average that do not pool. While they do, all make the same updates, and rounds only correct drift.
  const poolsForNow = pools(sharing, 'auto') && !measured.collectsAlone
  const peers = measured.replicasAgree && !poolsForNow ? mixed : 1
  const wanted = rate === undefined ? 1 : Math.min(rate.cap, Math.max(1, Math.sqrt(peers / rate.from)))
  return {
    rateFactor: Math.min(wanted, measured.rateFactor * RATE_RISE),
    // Peers that always pool learn from whole rollouts.
    shrink: pools(sharing, 'always') ? 1 : powerOfTwoWithin(Math.min(peers, shrink)),
    period: measured.period * (poolsForNow ? SHARING_PERIOD_TIMES : 1),
    stretch: stretch === undefined ? 1 : Math.max(1, present / stretch),
    stepFactor: outer.learningRate,
  }
}

function powerOfTwoWithin(most: number): number {
  let times = 1
  while (2 * times <= most) times *= 2
  return times
}
