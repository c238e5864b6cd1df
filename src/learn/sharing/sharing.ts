/**
 * The interface and helpers for learning from other peers' experience. A share `x` below 1 means that at most `x` of an algorithm's samples
 * come from other peers, and at most MAX_SENDER_SHARE (or `x`, if less) from any one peer. A share of 1 means that all peers learn from all
 * experience.
 */

import type { Space } from '../../envs/contract/types.ts'
import type { RunningMoments } from '../../envs/wrappers/moments.ts'
import type { ExperienceFormat, RolloutFormat, SharedExperience, SharedRollout } from '../../ports/experience.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { Experience, ExperienceShape } from '../collect/experience.ts'
import { MAX_FOREIGN_SHARE, MAX_REWARD_RATIO, MAX_SENDER_SHARE } from '../limits.ts'

export interface Sharing {
  readonly format: ExperienceFormat
  /** This peer's experience that is ready to be sent to others, or null if there is none. `most` limits the number of transitions. */
  offer(most: number): SharedExperience | null
  take(sender: string, experience: SharedExperience): boolean
  describe(statistics: Record<string, number>): void
}

/** The format that describes rollouts of this shape to other peers. */
export function formatOf(shape: ExperienceShape, actionSpace: Space): RolloutFormat {
  const { steps, environments, observationSize, actionWidth, maskSize = 0 } = shape
  return {
    ...{ kind: 'rollout', steps, environments, observationSize, actionWidth },
    actions: actionSpace.kind === 'discrete' ? actionSpace.n : null,
    ...(actionSpace.kind === 'composite' ? { choices: actionSpace.choices } : {}),
    ...(maskSize === 0 ? {} : { masked: true }),
    ...(shape.agents === undefined ? {} : { agents: shape.agents }),
  }
}

/** A copy of what other peers need to learn from a rollout. */
export function sharedRollout(experience: Experience): SharedRollout {
  const { masks, absent, truncated, shape } = experience
  return {
    kind: 'rollout',
    observations: experience.observations.slice(),
    lastObservations: experience.lastObservations.slice(),
    actions: experience.actions.slice(),
    logProbs: experience.logProbs.slice(),
    rewards: experience.rewards.slice(),
    terminated: experience.terminated.slice(),
    truncated: truncated.slice(),
    finalObservations: experience.finalObservations.slice(0, truncated.reduce((sum, flag) => sum + flag, 0) * shape.observationSize),
    ...(masks === null ? {} : { masks: masks.slice() }),
    ...(absent?.includes(1) ? { absent: absent.slice() } : {}),
  }
}

/** Copies the arrays that an update reads. */
export function fill(into: Experience, from: SharedRollout | Experience): void {
  into.observations.set(from.observations)
  into.lastObservations.set(from.lastObservations)
  into.actions.set(from.actions)
  if (from.masks) into.masks?.set(from.masks)
  if (from.absent) into.absent?.set(from.absent)
  else into.absent?.fill(0)
  into.logProbs.set(from.logProbs)
  into.rewards.set(from.rewards)
  into.terminated.set(from.terminated)
  into.truncated.set(from.truncated)
  into.finalObservations.set(from.finalObservations)
}

/** Whether another peer's `rewards` are plausible, given that this peer's largest reward magnitude is `largestOwn`. */
export function arePlausible(rewards: Float32Array, largestOwn: number): boolean {
  const bound = MAX_REWARD_RATIO * Math.max(1, largestOwn)
  return rewards.every((reward) => Math.abs(reward) <= bound)
}

/** Whether this experience share means that all peers learn from all experience. */
export function sharesAll(share: number | undefined): boolean {
  return share === 1
}

/** The rows of a batch that may come from other peers in total, and from any one of them. */
export function foreignRows(share: number, batchSize: number): { readonly all: number; readonly ofOne: number } {
  // The epsilon ensures that a share of 0.05 of 20 rows is 1 despite floating-point rounding.
  const rows = (part: number) => Math.floor(part * batchSize + 1e-9)
  return { all: rows(Math.min(share, MAX_FOREIGN_SHARE)), ofOne: rows(Math.min(share, MAX_SENDER_SHARE)) }
}

/**
 * Throws the GrapevineError `experience` if there are normalising wrappers, because other peers' values would be scaled by different
 * statistics.
 */
export function requireSharedScale(moments: readonly RunningMoments[]): void {
  if (moments.length === 0) return
  throw new GrapevineError(
    'experience',
    'local',
    `Experience cannot be shared under normalising wrappers, because each peer scales observations by what it saw itself; leave ${flag('share-experience')} out, or use a preset without them.`,
  )
}
