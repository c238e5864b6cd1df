/**
 * Learning from what other peers experienced: how much of it, and what an algorithm offers for it. A share of `x` means
 * that at most `x` of what it learns from is others', and at most MAX_AUTHOR_SHARE (or `x`, where that is less) of any one author.
 */

import type { Space } from '../../envs/types.ts'
import type { RunningMoments } from '../../envs/wrappers/moments.ts'
import type { ExperienceFormat, RolloutFormat, SharedExperience, SharedRollout } from '../../ports/experience.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { Experience, ExperienceShape } from '../collect/experience.ts'
import { MAX_AUTHOR_SHARE, MAX_FOREIGN_AUTHORS, MAX_FOREIGN_SHARE, MAX_REWARD_RATIO } from '../limits.ts'
import type { Actions } from '../networks/heads/head.ts'

export interface Sharing {
  readonly format: ExperienceFormat
  /** As of Progress. */
  readonly lateSteps?: number
  /** As of the learner port. */
  offer(most: number): SharedExperience | null
  take(author: string, experience: SharedExperience): boolean
  describe(statistics: Record<string, number>): void
}

/** How rollouts of this shape look to others. */
export function formatOf(shape: ExperienceShape, actionSpace: Space): RolloutFormat {
  const { steps, environments, observationSize, actionWidth, maskSize = 0 } = shape
  return {
    ...{ kind: 'rollout', steps, environments, observationSize, actionWidth },
    actions: actionSpace.kind === 'discrete' ? actionSpace.n : null,
    ...(actionSpace.kind === 'composite' ? { choices: actionSpace.choices } : {}),
    ...(maskSize === 0 ? {} : { masked: true }),
    ...(shape.agents === undefined ? {} : { agents: shape.agents }),
    ...(shape.players === undefined ? {} : { players: shape.players }),
  }
}

/** A copy of what others need to learn from a rollout: of its `count` environments from number `first` on. */
export function sharedRollout(experience: Experience, first = 0, count = experience.shape.environments): SharedRollout {
  const { observations, lastObservations, actions, masks, logProbs, rewards, terminated, truncated, finalObservations, shape } = experience
  const { environments, observationSize } = shape
  const own = <T extends Actions | Uint8Array>(values: T, steps = shape.steps): T => {
    const width = values.length / (steps * environments)
    const copy = values.slice(0, steps * count * width) as T
    for (let t = 0, from = first; t < steps && count < environments; t++, from += environments)
      copy.set(values.subarray(from * width, (from + count) * width), t * count * width)
    return copy
  }
  const cut = own(truncated)
  const finals = new Float32Array(cut.reduce((sum, flag) => sum + flag, 0) * observationSize)
  for (let row = 0, from = 0, to = 0; to < finals.length; row++) {
    if (truncated[row] !== 1) continue
    from += observationSize
    if (row % environments < first || row % environments >= first + count) continue
    finals.set(finalObservations.subarray(from - observationSize, from), to)
    to += observationSize
  }
  const absent = experience.absent && own(experience.absent)
  return {
    kind: 'rollout',
    observations: own(observations),
    lastObservations: own(lastObservations, 1),
    actions: own(actions),
    logProbs: own(logProbs),
    rewards: own(rewards),
    terminated: own(terminated),
    truncated: cut,
    finalObservations: finals,
    ...(masks === null ? {} : { masks: own(masks) }),
    ...(absent?.includes(1) ? { absent } : {}),
    ...(experience.handedOver === null ? {} : { handedOver: own(experience.handedOver) }),
  }
}

/** Copies what an update reads. */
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

/** `largest`, or the size of a reward among `rewards` that is larger. */
export function largestReward(rewards: Float32Array, largest: number): number {
  return rewards.reduce((most, reward) => Math.max(most, Math.abs(reward)), largest)
}

/** Whether others can have earned such rewards where the largest of this peer's own is `largestOwn`. */
export function arePlausible(rewards: Float32Array, largestOwn: number): boolean {
  const bound = MAX_REWARD_RATIO * Math.max(1, largestOwn)
  return rewards.every((reward) => Math.abs(reward) <= bound)
}

/** Keeps at most MAX_FOREIGN_AUTHORS; first in the map is who was heard least recently. */
export function forgetOldest<Author>(byAuthor: Map<Author, unknown>): void {
  if (byAuthor.size <= MAX_FOREIGN_AUTHORS) return
  const [oldest] = byAuthor.keys()
  if (oldest !== undefined) byAuthor.delete(oldest)
}

/** Whether peers collect rollouts together. */
export function sharesAll(share: number | undefined): boolean {
  return share === 1
}

/** The same, by what their learners exchange. */
export function isCollectedTogether(format: ExperienceFormat): boolean {
  return format.kind === 'rollout' ? format.parts !== undefined : format.together === true
}

/** Rows of a batch that may be others', and any one author's. */
export function foreignRows(share: number, batchSize: number): { readonly all: number; readonly ofOne: number } {
  // A share of 0.05 of 20 rows is one, whatever floating point makes of it.
  const rows = (part: number) => Math.floor(part * batchSize + 1e-9)
  return { all: rows(Math.min(share, MAX_FOREIGN_SHARE)), ofOne: rows(Math.min(share, MAX_AUTHOR_SHARE)) }
}

/** Throws GrapevineError `experience` where wrappers normalise by what only this peer has seen: others' numbers mean something else. */
export function requireSharedScale(moments: readonly RunningMoments[]): void {
  if (moments.length === 0) return
  throw new GrapevineError(
    'experience',
    'local',
    `Experience cannot be shared under normalising wrappers, because each peer scales observations by what it saw itself; leave ${flag('share-experience')} out, or use a preset without them.`,
  )
}
