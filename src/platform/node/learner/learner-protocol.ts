/**
 * The messages between the main thread and the learner thread. They travel over a message port. A shared Int32 array, the mailbox, counts
 * them, so the learner can check for messages with one atomic load per update, and can sleep on the counter while paused. Snapshots are
 * passed in shared memory.
 */

import type { MessagePort } from 'node:worker_threads'
import type { KernelBuild } from '../../../engines/wasm/kernels/load.ts'
import type { knownDescriptions } from '../../../envs/python/tasks/description.ts'
import type { GroupCall, GroupResult } from '../../../ports/group.ts'
import type { LearnerCalls, LearnerDescription, Progress } from '../../../ports/learner.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { PlainError } from '../../../util/threads/thread-errors.ts'
import type { ShardData } from '../shards/protocol.ts'
import type { SharedState } from './shared-state.ts'

/**
 * Indices into the mailbox. MESSAGES counts the messages posted, modulo 2^32. STEPPING counts the starts and ends of environment steps, so
 * it is odd during a step.
 */
export const MESSAGES = 0
export const STEPPING = 1
/**
 * The mailbox entry that becomes 1 once the thread may compile kernels, which must wait until libp2p is loaded. V8's flags are shared by
 * all threads, and Node 26 aborts if the WebAssembly of libp2p's encryption (Noise) is compiled while the flags for our `wide` kernel build
 * are set.
 */
export const MAY_COMPILE = 2
/** The mailbox entry that the main thread sets to 1 when the total of an all-reduce is in shared memory (shared-part.ts). */
export const REDUCED = 3
/** The mailbox entry that is 1 while the other peers of a gradient-averaging group wait for this learner's rollout. */
export const LATE = 4
/** The mailbox entry that is 1 while the state published in shared memory is up to date: no update or call has changed the state since. */
export const CURRENT = 5
export const MAILBOX_WORDS = 6

/** The field of the state in shared memory that holds the id of the last `mix` call (averaging step) which that state includes. */
export const LAST_MIX_FIELD = 'lastMix'

export interface LearnerThreadData {
  readonly port: MessagePort
  readonly mailbox: Int32Array
}

/**
 * The calls that the thread accepts: those answered between updates, and those that wait for an update count (`reach`) or for a group's
 * iteration (`inGroup`).
 */
export interface ThreadCalls extends LearnerCalls {
  inGroup(call: GroupCall): Promise<GroupResult | null>
  reach(updates: number): Promise<Progress>
}

export type ThreadCallName = keyof ThreadCalls
export type ArgumentsOf<Name extends ThreadCallName> = Parameters<ThreadCalls[Name]>
export type AnswerOf<Name extends ThreadCallName> = Awaited<ReturnType<ThreadCalls[Name]>>

export type ThreadCall = { readonly [Name in ThreadCallName]: { readonly name: Name; readonly args: ArgumentsOf<Name> } }[ThreadCallName]

export type LearnerMessage =
  /**
   * The first message, answered by `ready` or `failed`. `before` holds the restart count and last fault of the threads that this one
   * replaces.
   */
  | {
      readonly kind: 'build'
      readonly settings: LearnerSettings
      readonly before: NonNullable<Progress['actors']>
      /** The word of `Waiting.worked`. */
      readonly worked: Int32Array
      readonly descriptions: ReturnType<typeof knownDescriptions>
      /** Absent if the learner has one shard. */
      readonly shard?: ShardData | undefined
    }
  /** Answered by `answer` or `refused` with the same id. */
  | { readonly kind: 'call'; readonly id: number; readonly call: ThreadCall }
  | { readonly kind: 'stop' }

export type LearnerReply =
  /** The first reply: the learner is built and paused. */
  | {
      readonly kind: 'ready'
      readonly description: LearnerDescription
      /** The kernel builds, fastest first, or null if no kernels are used. */
      readonly kernels: readonly KernelBuild[] | null
      readonly progress: Progress
    }
  /** The shared memory in which the learner publishes its state from now on. */
  | { readonly kind: 'shared'; readonly shared: SharedState }
  /** The iteration of the call `id` needs an all-reduce. `buffer` holds the contribution, and is null if the previous buffer was reused. */
  | { readonly kind: 'reduce'; readonly id: number; readonly buffer: SharedArrayBuffer | null }
  | { readonly kind: 'answer'; readonly id: number; readonly value: unknown; readonly progress: Progress | null }
  | { readonly kind: 'refused'; readonly id: number; readonly error: PlainError }
  | { readonly kind: 'progress'; readonly progress: Progress }
  /** A shard or an actor, named by `thread`, has begun to wait for its environment, or has stopped waiting if `cause` is null. */
  | { readonly kind: 'outage'; readonly thread: string; readonly cause: string | null }
  /** The last reply: the learner has failed permanently. */
  | { readonly kind: 'failed'; readonly error: PlainError }
