/**
 * How the shards of one peer communicate. A shard is a thread with its own environments and part of each minibatch. Shard 0, the leader, is
 * the peer's learner, and the other shards (followers) carry out its orders. All calls block. If a shard fails or hangs, the platform code
 * ends all shards.
 */
import type { Part } from '../../ports/group.ts'
import type { LearnerState } from '../../ports/replica.ts'
import type { EpisodeLog } from '../collect/episodes.ts'
import type { Faults } from '../faults.ts'
import type { StateFields } from '../state.ts'

/** What a follower reports to the leader about each rollout. */
export interface ShardReport {
  readonly episodes: EpisodeLog
  /** The faults since the last report. */
  readonly faults: ReturnType<Faults['take']>
  /** The shard's working time for a step in its previous iteration, or NaN if that is not known. */
  readonly stepMs: number
}

export interface ShardLink {
  readonly rank: number
  /** A clock in milliseconds that stops while this shard waits for the others. NaN if the shards do not each have a core. */
  workedMs(): number
  /** The leader publishes the fields that `describe` names, and begins an iteration of the first `shards` shards. */
  lead(shards: number, describe: (fields: StateFields) => void): void
  /**
   * For a follower: waits for the next iteration, and returns the fields that the leader published, which are valid until the next
   * all-reduce. While waiting, it calls `idle` repeatedly until `idle` returns false.
   */
  follow(idle: () => boolean): LearnerState
  /** Combines the contributions of all shards. Every shard gets a bit-identical result, which is valid until the next all-reduce. */
  allReduce(own: Part): Part
  /** For the leader: sends the followers the total over the whole group of peers, which replaces the result of the last all-reduce. */
  sendTotal(total: Part): void
  /** For a follower: waits for the total from `sendTotal`, and calls `idle` meanwhile as `follow` does. */
  receiveTotal(idle: () => boolean): Part
  /** For a follower: publishes the episodes of its unfinished rollout, for progress reports. */
  show(episodes: (shards: number) => EpisodeLog): void
  /** For the leader: the episodes that each follower has most recently shown or reported, since the last call of `reports`. */
  shown(): EpisodeLog[]
  /** For a follower: sends its report. Call this before an iteration's first all-reduce. */
  report(report: ShardReport): void
  /** For the leader: the followers' reports. Call this after an iteration's first all-reduce. */
  reports(): ShardReport[]
}
