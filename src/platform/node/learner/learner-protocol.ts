/**
 * What the main thread and the learner thread say to each other. Messages travel over a message port; a shared Int32 mailbox counts them, so that
 * the learner sees with one atomic load per update whether there is any, and sleeps on it while it holds. Snapshots lie in shared memory.
 */

import type { MessagePort } from 'node:worker_threads'
import type { KernelBuild } from '../../../engines/wasm/kernels/load.ts'
import type { knownDescriptions } from '../../../envs/python/tasks/description.ts'
import type { Learner, LearnerCalls, LearnerDescription, Progress } from '../../../ports/learner.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { PlainError } from '../threads/thread-errors.ts'
import type { SharedState } from './shared-state.ts'

/** Words of the mailbox: messages posted so far, modulo 2^32; beginnings and ends of environment steps so far, so odd while one is being made. */
export const MESSAGES = 0
export const STEPPING = 1
/**
 * 1 once the thread may compile kernels, which must wait until libp2p is loaded. V8's flags are shared by all threads, and Node 26 aborts if
 * Noise's WebAssembly is compiled with those of the wide kernels.
 */
export const MAY_COMPILE = 2
export const MAILBOX_WORDS = 3

export interface LearnerThreadData {
  readonly port: MessagePort
  readonly mailbox: Int32Array
}

/** What the thread is called for: whatever the port has answered between updates, and the waits for a number of updates and for a round's work. */
export interface ThreadCalls extends LearnerCalls, Required<Pick<Learner, 'iterate' | 'inGroup'>> {
  reach(updates: number): Promise<Progress>
}

export type ThreadCallName = keyof ThreadCalls
export type ArgumentsOf<Name extends ThreadCallName> = Parameters<ThreadCalls[Name]>
export type AnswerOf<Name extends ThreadCallName> = Awaited<ReturnType<ThreadCalls[Name]>>

export type ThreadCall = { readonly [Name in ThreadCallName]: { readonly name: Name; readonly args: ArgumentsOf<Name> } }[ThreadCallName]

export type LearnerMessage =
  /** The first one. Answered by `ready` or `failed`. `before`: what happened to the environments in threads that this one replaces. */
  | {
      readonly kind: 'build'
      readonly settings: LearnerSettings
      readonly before: NonNullable<Progress['actors']>
      readonly descriptions: ReturnType<typeof knownDescriptions>
    }
  /** Answered by `answer` or `refused` with the same id. */
  | { readonly kind: 'call'; readonly id: number; readonly call: ThreadCall }
  | { readonly kind: 'stop' }

export type LearnerReply =
  /** First message: the learner is built and holds. */
  | {
      readonly kind: 'ready'
      readonly description: LearnerDescription
      /** Builds by speed; null where no kernels are used. */
      readonly kernels: readonly KernelBuild[] | null
      readonly progress: Progress
    }
  /** Where the learner leaves its state at update boundaries from now on. */
  | { readonly kind: 'shared'; readonly shared: SharedState }
  | { readonly kind: 'answer'; readonly id: number; readonly value: unknown; readonly progress: Progress | null }
  | { readonly kind: 'refused'; readonly id: number; readonly error: PlainError }
  | { readonly kind: 'progress'; readonly progress: Progress }
  /** The last message: the learner failed for good. */
  | { readonly kind: 'failed'; readonly error: PlainError }
