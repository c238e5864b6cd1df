/**
 * Computes everything that changes with the number of peers, as one pure function. Boosted gossip (boosted.ts) uses only the stretch.
 *
 * - Learning-rate multiplier: averaging N updates keeps the expected step but reduces its noise, so more peers allow a higher rate. It is
 *   sqrt(peers / from), between 1 and the manifest's cap. It falls immediately and rises slowly, so that neither churn nor fake peers
 *   destabilise it.
 * - Rollout size: learn/sizes divides it by up to the manifest's `shrink`.
 * - Period: in a run that shares its replay only while that is faster, it is longer while they are shared. Above `stretch` peers, it also
 *   grows in proportion to their number.
 * - Step factor: the multiplier for a whole round's change (the outer optimiser's learning rate).
 *
 * Other peers count towards the first two only while the replicas agree, and not while a run shares its replay only because that is faster.
 */

import { RATE_RISE } from '../../average/limits.ts'
import { NO_OUTER_STEP } from '../../average/outer.ts'
import { pooling } from '../../cooperation/manifest.ts'
import { shrinkFor } from '../../learn/sizes/sizes.ts'
import { SHARING_PERIOD_TIMES } from '../../settings/limits.ts'
import type { Manifest, ProgramManifest } from '../../wire/manifest.ts'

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
  /** True if this peer currently uses only its own transitions, in a run that shares them while that is faster. */
  readonly collectsAlone: boolean
  /** The updates between rounds: the manifest's value, or the current value under `--period auto`. */
  readonly period: number
  /** The current learning-rate multiplier. */
  readonly rateFactor: number
}

export interface Scaling {
  /** The multiplier for the scheduled learning rate. */
  readonly rateFactor: number
  /** The factor by which rollouts and minibatches are smaller than the hyperparameters specify. */
  readonly shrink: number
  /** Updates between rounds, before `stretch`. */
  readonly period: number
  /** The factor by which rounds are lengthened, both in updates and in time. */
  readonly stretch: number
  /** The multiplier for a replica's change from one averaging step to the next. 1 is plain averaging. */
  readonly stepFactor: number
}

export type ScaledManifest =
  | (Pick<Manifest, 'averaging' | 'experience' | 'program'> & Partial<Pick<Manifest, 'algorithm'>>)
  | ProgramManifest

export function scaling(manifest: ScaledManifest, { present, mixed }: PeerCounts, measured: Measurements): Scaling {
  const { rate, shrink = 1, stretch, outer = NO_OUTER_STEP } = manifest.averaging
  // In an `adaptive` run, peers share replay only while that is faster. The manifest's averaging settings are meant for peers that do not
  // share. While peers do share, all make the same updates, and averaging only corrects drift.
  const poolsForNow = pooling(manifest) === 'adaptive' && !measured.collectsAlone
  const peers = measured.replicasAgree && !poolsForNow ? mixed : 1
  const wanted = rate === undefined ? 1 : Math.min(rate.cap, Math.max(1, Math.sqrt(peers / rate.from)))
  return {
    rateFactor: Math.min(wanted, measured.rateFactor * RATE_RISE),
    shrink: shrinkFor(peers, shrink),
    period: measured.period * (poolsForNow ? SHARING_PERIOD_TIMES : 1),
    stretch: stretch === undefined ? 1 : Math.max(1, present / stretch),
    stepFactor: outer.learningRate,
  }
}
