/** Checks in an algorithm's definition whether it can learn from other peers' experience (`--share-experience`). */

import type { HyperValue } from '../ports/learner-settings.ts'
import { assignedName, flag } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { listed } from '../util/listed.ts'
import { algorithmNamed, algorithmsWith, findAlgorithm } from './algorithms/registry.ts'
import { MAX_SENDER_SHARE } from './limits.ts'
import { foreignRows, sharesAll } from './sharing/sharing.ts'

/** Whether the algorithm's peers can fill a replay buffer together. */
export function sharesReplay(algorithm: string): boolean {
  const { pooled, sampled } = findAlgorithm(algorithm)?.sharing ?? {}
  return pooled === true && sampled === 'replay'
}

/** A sentence that says why the algorithm cannot use this `share`, or null if it can. `hyperparameters` must be valid. */
export function sharingFault(algorithm: string, hyperparameters: Readonly<Record<string, HyperValue>>, share: number): string | null {
  const { pooled, sampled } = algorithmNamed(algorithm).sharing ?? {}
  if (sharesAll(share)) {
    if (pooled) return null
    return `Peers share all transitions (${flag('share-experience', 'all')}) with the algorithms ${listed(algorithmsWith(({ id }) => sharesReplay(id)))} only; leave it out for ${algorithm}.`
  }
  if (sampled === undefined) {
    return `Experience is shared (${flag('share-experience')}) with the algorithms ${listed(algorithmsWith(({ sharing }) => sharing?.sampled))} only; ${algorithm} learns from nothing but what its own policy just did.`
  }
  const { batchSize } = hyperparameters
  if (sampled !== 'replay' || typeof batchSize !== 'number' || foreignRows(share, batchSize).ofOne >= 1) return null
  return `A share of ${share} (${flag('share-experience')}), of which one peer may have ${Math.min(share, MAX_SENDER_SHARE)}, is less than one row of a batch of ${batchSize}; make ${assignedName('batchSize')} larger${share < MAX_SENDER_SHARE ? ', or the share' : ''}.`
}

/** Throws the GrapevineError `experience` if `sharingFault` finds a problem. */
export function requireSharing(algorithm: string, hyperparameters: Readonly<Record<string, HyperValue>>, share: number): void {
  const fault = sharingFault(algorithm, hyperparameters, share)
  if (fault !== null) throw new GrapevineError('experience', 'local', fault)
}
