/**
 * Parameter averaging for a peer that also trains in step with a group (peer/gradients). A peer does not average with the other members,
 * which already have the same parameters. It averages with outside peers between two of the group's iterations.
 *
 * Clipping (clip.ts) limits how far an outside peer can move this one, and synchronous steps weaken it in two ways. They move a replica
 * further than its own updates do, which widens the clip radius, and the other members are missing from the outlier comparison. So each
 * averaging step is bounded again here, as if the members took part in it and each had moved only by its own updates.
 */
import { CLIP_FACTOR } from '../../average/limits.ts'
import { clipFactor, crowdFactor } from '../../average/robust.ts'
import type { PeerId } from '../../ports/network.ts'

/** What parameter averaging needs from the synchronous cooperation that runs alongside it. */
export interface Beside {
  /** The other members of this peer's synchronous group. */
  otherMembers(): readonly PeerId[]
  /**
   * Waits until no iteration of the group is in progress, and then either calls `add` or queues `delta` for all members to add together.
   */
  mix(delta: Float32Array, add: () => Promise<void>): Promise<void>
  /** Queues `delta` for all members to add together before their next iteration. Returns false if the learner trains on its own. */
  absorb(delta: Float32Array): boolean
  /** Adds the deltas that `mix` and `absorb` have queued to `parameters`. */
  addWaiting(parameters: Float32Array): void
  /** The distance that this peer's own updates covered in the group's iterations since the last call. */
  takeOwnMove(): number
}

/**
 * The largest allowed norm of an averaging step with outside peers whose differences have these `norms`. `otherMembers` is the number of
 * other group members, and `ownMove` is the distance that this peer's own updates cover in one period.
 */
export function mostBeside(norms: readonly number[], otherMembers: number, ownMove: number): number {
  const crowd = Array.from({ length: otherMembers }, () => ownMove)
  // `clipFactor` limits a difference to the clip radius, and `crowdFactor` scales down one that is an outlier among the `crowd`.
  const bounded = (norm: number) => norm * Math.min(clipFactor(norm, CLIP_FACTOR * ownMove), crowdFactor(norm, crowd, ownMove))
  return norms.reduce((sum, norm) => sum + bounded(norm), 0) / (norms.length + otherMembers + 1)
}
