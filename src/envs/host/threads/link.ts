/**
 * The link to another thread that answers calls while the caller blocks: one that runs an environment module's code, or a bridge thread.
 * The caller posts calls, and sleeps on shared memory until they are answered. To save the cost of messages, a step and an answer without a
 * value can be signalled just by incrementing a shared counter.
 */
import type { Port } from '../../../util/threads/shared.ts'
import { type PlainError, plainError } from '../../../util/threads/thread-errors.ts'

/**
 * Indices of the counters in `Link.words`, which wrap at 2^32. ASKED and ANSWERED count the calls that were sent and answered. CALLS and
 * STEPS count the method calls and the steps of the other thread's instances.
 */
export const [ASKED, ANSWERED, CALLS, STEPS] = [0, 1, 2, 3]
/** The index of the other thread's state, which is STARTING, RUNNING or ENDED. */
export const LIFE = 4
/** The length of `Link.words`. */
export const WORDS = 5

export const [STARTING, RUNNING, ENDED] = [0, 1, 2]

/** The id of the opening call. Nobody sends this call: the other thread answers it as soon as it is ready. Later calls count up from this id. */
export const OPENING = 1

export interface Link {
  readonly port: Port
  /** Shared memory with the counters and the other thread's state, at the indices ASKED to LIFE. */
  readonly words: Int32Array
  /** A counter that several threads increment with their answers, so that their caller can wait for any of them. */
  readonly pulse?: Int32Array
}

/** Each message to the other thread is an array of calls. */
export interface Call {
  readonly id: number
  /** The number that the caller gave the instance, or HOST for a call that is addressed to the thread itself. */
  readonly instance: number
  readonly method: string
  readonly args: readonly unknown[]
}

export const HOST = 0

export type Answer = { readonly id: number } & (
  | { readonly value: unknown }
  | { readonly error: PlainError & { readonly name: string; readonly stack: string | undefined; readonly thrownId: number | undefined } }
)

export type Reply = Answer | { readonly printed: string }

export function failure(id: number, error: unknown, thrownId?: number, hide = (text: string) => text): Answer {
  const { name = 'Error', stack } = error instanceof Error ? error : {}
  const plain = plainError(error)
  return { id, error: { ...plain, message: hide(plain.message), name, stack: stack && hide(stack), thrownId } }
}

/** Answers one call. Leaving out `reply` answers with the value undefined, and is allowed only for a thread that has one call at a time. */
export function respond(link: Link, reply?: Answer): void {
  if (reply !== undefined) link.port.postMessage(reply)
  Atomics.add(link.words, ANSWERED, 1)
  wake(link)
}

export function setLife(link: Link, life: number): void {
  Atomics.store(link.words, LIFE, life)
  wake(link)
}

function wake({ words, pulse }: Link): void {
  Atomics.notify(words, ANSWERED)
  if (pulse === undefined) return
  Atomics.add(pulse, 0, 1)
  Atomics.notify(pulse, 0)
}
