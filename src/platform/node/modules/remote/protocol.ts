/**
 * Remote instances. Learners step environments synchronously, and so cannot run an environment that returns promises, or one that exists
 * only in the thread of the user's program. Such instances live in an owner: a thread whose event loop keeps running. A client sends it
 * `make`, an instance's methods and `opponent` (../transport). Calls of one instance run in order, and those of several side by side.
 */

/** The answer to the opening call. */
export interface ModuleFacts {
  /** The exports that are data, such as `id` and `threshold`. */
  readonly exported: Readonly<Record<string, unknown>>
  readonly opponents: readonly string[] | undefined
  /** The module's file, and those that it imports. Empty if it is part of the user's program. */
  readonly files: readonly string[]
  /** The version of an environment without files. */
  readonly version?: string
  readonly earlierVersion?: string
}

/** The answer to `make`. */
export interface InstanceFacts {
  /** The spaces, `agents` and `players`. */
  readonly members: Readonly<Record<string, unknown>>
  readonly methods: readonly string[]
}

/** How a client introduces itself to the user's program. It then listens on the BroadcastChannel `channel`. */
export interface Greeting {
  readonly channel: string
  readonly words: Int32Array
}
