/**
 * Remote instances. Learners step environments synchronously, and so cannot run an environment that returns promises, or one that exists
 * only in the thread of the user's program. Such instances live in an owner: a thread whose event loop keeps running. A client sends it
 * calls, and sleeps on a shared counter until the answer is there. Calls of different instances run side by side.
 */
import type { BroadcastChannel, MessagePort } from 'node:worker_threads'
import type { PlainError } from '../../threads/thread-errors.ts'

/** Control entry: changes with each reply. */
export const PULSE = 0
/** Control entry: 1 once the owner answers no more calls. */
export const ENDED = 1
export const WORDS = 2

export type Port = MessagePort | BroadcastChannel

/** A message to the owner is a list of calls. Those of one instance run in order. */
export interface Call {
  readonly id: number
  /** The client's number for the instance. Calls of the module itself have MODULE. */
  readonly instance: number
  /** `make` and the instance's methods, or `describe` and `opponent` of the module. */
  readonly method: string
  readonly args: readonly unknown[]
}

export const MODULE = 0

export type Reply =
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly error: PlainError & { readonly stack: string | undefined } }
  | { readonly printed: string }

/** The answer to `describe`. */
export interface ModuleFacts {
  /** The exports that are data, such as `id` and `threshold`. */
  readonly exported: Readonly<Record<string, unknown>>
  readonly opponents: readonly string[] | undefined
  /** The module's file, and those that it imports. Empty if it is part of the user's program. */
  readonly files: readonly string[]
  /** The version of an environment without files. */
  readonly version?: string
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

export interface OwnerData {
  readonly file: string
  readonly port: MessagePort
  readonly words: Int32Array
}
