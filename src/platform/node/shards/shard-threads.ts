/**
 * The threads of a peer's shards, which the main thread treats as one learner thread. Calls go to the leader. If one shard crashes or
 * hangs, the `ThreadOwner` is notified, and ends or replaces all shards. A checkpoint holds the followers' environments under
 * `shard/RANK/`.
 */
import { NO_FAULTS } from '../../../learn/collect/actors.ts'
import type { Progress } from '../../../ports/learner.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { LearnerState } from '../../../ports/replica.ts'
import { plainError, restoredError } from '../../../util/threads/thread-errors.ts'
import { availableCores } from '../cores.ts'
import { LATE, type LearnerMessage } from '../learner/learner-protocol.ts'
import { readSharedState, type SharedState } from '../learner/shared-state.ts'
import { endAhead, type RaisedThread, raiseLearnerThread, type ThreadOwner, WatchedThread } from '../learner/watched-thread.ts'
import { connectShards, type ShardData, wakeShard } from './protocol.ts'

/**
 * Matches the fields of a follower's state that checkpoints leave out: the minibatch order and the weights that collect with a policy lag.
 * They are large, and a follower can resume without them.
 */
const UNSAVED = /\/(order|actor)$/

export class ShardThreads {
  /** Resolves with the leader's first reply once all shards are built. */
  readonly ready: WatchedThread['ready']
  readonly leader: WatchedThread
  readonly #threads: readonly WatchedThread[]
  readonly #shards: readonly ShardData[]
  /** Where each follower publishes its state, by rank. */
  readonly #published = new Map<number, SharedState>()
  /** Each follower's fields of the last restored state, by rank. Checkpoints use these fields until that follower publishes a state. */
  readonly #restored = new Map<number, LearnerState>()

  /** Starts one thread per shard. The thread `first` becomes the leader. */
  constructor(first: RaisedThread, settings: LearnerSettings, before: NonNullable<Progress['actors']>, hangMs: number, owner: ThreadOwner) {
    const count = settings.machine?.shards ?? 1
    this.#shards = count > 1 ? connectShards(count, count <= availableCores()) : []
    const raised = [first]
    try {
      while (raised.length < count) raised.push(raiseLearnerThread())
    } catch (error) {
      // A thread that cannot start counts as lost, so that the owner ends the threads that did start.
      queueMicrotask(() => owner.lost(restoredError(plainError(error))))
    }
    this.#threads = raised.map((thread, rank) => {
      const own: ThreadOwner = {
        ...owner,
        receive: (reply) => {
          if (rank === 0 || reply.kind === 'outage') owner.receive(reply)
          else if (reply.kind === 'shared') this.#published.set(rank, reply.shared)
        },
        hung: () => {
          this.#threads[rank]!.abandon()
          owner.hung()
        },
      }
      return new WatchedThread(thread, settings, rank === 0 ? before : NO_FAULTS, hangMs, own, this.#shards[rank])
    })
    this.leader = this.#threads[0]!
    this.ready = Promise.all(this.#threads.map(({ ready }) => ready)).then(([ready]) => ready!)
    // The plan may have fewer shards than were expected. The owner has been told if a shard could not be built.
    this.ready.then(endAhead, () => undefined)
  }

  /** Posts to the leader. Each follower gets its own part of a state to restore. */
  post(message: LearnerMessage): void {
    if (message.kind === 'call' && message.call.name === 'restoreState') {
      const fields = Object.entries(message.call.args[0])
      for (const [rank, thread] of this.#threads.entries()) {
        const prefix = prefixOf(rank)
        const own = fields.flatMap(([name, array]) => (name.startsWith(prefix) ? [[name.slice(prefix.length), array] as const] : []))
        if (own.length === 0) continue
        this.#restored.set(rank, Object.fromEntries(own))
        thread.post({ ...message, call: { name: 'restoreState', args: [this.#restored.get(rank)!] } })
      }
    }
    this.leader.post(message)
  }

  /** Tells all shards whether the other members of the peer's group are waiting for this peer's rollout. */
  setLate(isLate: boolean): void {
    for (const thread of this.#threads) thread.signal(LATE, Number(isLate))
  }

  /** The followers' fields of a checkpoint. */
  followersState(): LearnerState {
    const fields = this.#threads.flatMap((thread, rank) => {
      const told = (): SharedState | null => {
        thread.catchUp()
        return this.#published.get(rank) ?? null
      }
      const state = rank === 0 ? {} : (readSharedState(told, (name) => !UNSAVED.test(name)) ?? this.#restored.get(rank) ?? {})
      return Object.entries(state).map(([name, array]) => [prefixOf(rank) + name, array] as const)
    })
    return Object.fromEntries(fields)
  }

  /** Ends all threads, as `WatchedThread.leave` does. */
  async leave(graceMs: number): Promise<void> {
    const left = this.#threads.map((thread) => thread.leave(graceMs))
    for (const shard of this.#shards) wakeShard(shard)
    await Promise.all(left)
  }
}

function prefixOf(rank: number): string {
  return `shard/${rank}/`
}
