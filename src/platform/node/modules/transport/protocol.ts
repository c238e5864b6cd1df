/**
 * The transport to a thread that runs a module's code (the host). A client posts calls, and sleeps on shared memory until they are answered.
 * The most frequent call of a host, and an answer without a value, can be made by counting alone, which saves the cost of a message.
 */
import type { Port } from '../../../../util/threads/shared.ts'
import { type PlainError, plainError } from '../../threads/thread-errors.ts'

/** Indices of shared counters, modulo 2^32: the calls that were sent and answered, and the calls and steps of the host's instances. */
export const [ASKED, ANSWERED, CALLS, STEPS] = [0, 1, 2, 3]
/** The index of the host's state, which is STARTING, RUNNING or ENDED. */
export const LIFE = 4
export const WORDS = 5

export const [STARTING, RUNNING, ENDED] = [0, 1, 2]

/** The id of the call that connecting implies. Later calls count on from there. */
export const OPENING = 1

export interface Link {
  readonly port: Port
  readonly words: Int32Array
  /** A counter that several hosts increment with their answers, so that their client can wait for any of them. */
  readonly pulse?: Int32Array
}

/** A message to the host is a list of calls. */
export interface Call {
  readonly id: number
  /** The client's number for the instance. Calls of the host itself have HOST. */
  readonly instance: number
  readonly method: string
  readonly args: readonly unknown[]
}

export const HOST = 0

export type Answer = { readonly id: number } & (
  | { readonly value: unknown }
  | { readonly error: PlainError & { readonly name: string; readonly stack: string | undefined; readonly thrownId: number | undefined } }
)

export type Reply = Answer | { readonly printed: string } | { readonly fault: string }

export function failure(id: number, error: unknown, thrownId?: number): Answer {
  const { name = 'Error', stack } = error instanceof Error ? error : {}
  return { id, error: { ...plainError(error), name, stack, thrownId } }
}

/** Answers one call. Only a host that has one call at a time may leave out `reply`, which then stands for the value undefined. */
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
