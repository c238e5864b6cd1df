/**
 * The protocol for remote instances, which are environment instances in another thread. Learners step environments synchronously, and so
 * cannot run an environment that returns promises, or an environment that exists only in the thread of the user's program. Such instances
 * live in an owner: a thread whose event loop keeps running.
 *
 * A client thread calls `make`, an instance's methods and `opponent` in the owner, through a link. The calls of one instance run in
 * order, and the calls of different instances run concurrently.
 */

import type { Origin } from '../../../ports/files.ts'

/** What the owner reports about the module when a client connects. */
export interface ModuleFacts {
  /** The exports that are data, such as `id` and `threshold`. */
  readonly exported: Readonly<Record<string, unknown>>
  readonly opponents: readonly string[] | undefined
  /** The module's file, and the files that it imports. The list is empty if the environment is part of the user's program. */
  readonly files: readonly string[]
  /** The version of an environment without files. */
  readonly version?: string
  readonly loadedVersion?: string
  readonly origin?: Origin | undefined
}

/** The message with which a client connects to the user's program. Both sides then talk over the BroadcastChannel named `channel`. */
export interface Greeting {
  readonly channel: string
  /** The shared counters of the link (host/threads/link.ts). */
  readonly words: Int32Array
}
