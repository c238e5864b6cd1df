/**
 * How the shards of one peer reach each other. Shard 0 leads: it is the peer's learner, and the others follow its orders. Calls block. A
 * shard that fails or hangs is the platform's concern, which then ends all shards.
 */
import type { Part } from '../../ports/group.ts'
import type { LearnerState } from '../../ports/replica.ts'
import type { EpisodeLog } from '../collect/episodes.ts'
import type { Faults } from '../faults.ts'
import type { StateFields } from '../state.ts'

/** What a follower tells the leader about each rollout. */
export interface ShardReport {
  readonly episodes: EpisodeLog
  /** The faults since the last report. */
  readonly faults: ReturnType<Faults['take']>
  /** The shard's working time for a step in its previous iteration, or NaN if that is not known. */
  readonly stepMs: number
}

export interface ShardLink {
  readonly rank: number
  /** A clock that stands still while this shard waits for the others. NaN if the shards take turns on the cores. */
  workedMs(): number
  /** The leader publishes the fields that `describe` names, and begins an iteration of the first `shards` shards. */
  lead(shards: number, describe: (fields: StateFields) => void): void
  /** A follower waits for its next iteration, and calls `idle` meanwhile until that returns false. Valid until the next all-reduce. */
  follow(idle: () => boolean): LearnerState
  /** Every shard gets the same bits. The result is valid until the next all-reduce. */
  allReduce(own: Part): Part
  /** The leader replaces the result of the last all-reduce with its group's. */
  sendTotal(total: Part): void
  /** A follower waits for `sendTotal`, as in `follow`. */
  receiveTotal(idle: () => boolean): Part
  /** A follower shows the episodes of its unfinished rollout. */
  show(episodes: (shards: number) => EpisodeLog): void
  /** For the leader: what each follower last showed or reported, since `reports`. */
  shown(): EpisodeLog[]
  /** A follower calls this before an iteration's first all-reduce. */
  report(report: ShardReport): void
  /** The leader calls this after an iteration's first all-reduce. */
  reports(): ShardReport[]
}
