/**
 * The data shared between the learner thread and its actor threads. The shared Int32 array holds one stop flag for all actors, then two
 * entries per actor: a progress counter ("beats"), and whether the actor is deliberately idle.
 */
import type { ActorJob } from '../../../learn/collect/actors.ts'
import type { PlainError } from '../../../util/threads/thread-errors.ts'

export const STOP = 0
const WORDS_PER_ACTOR = 2

export const lifeWords = (actors: number): number => 1 + WORDS_PER_ACTOR * actors
export const beatsWord = (actor: number): number => 1 + WORDS_PER_ACTOR * actor
export const restsWord = (actor: number): number => 2 + WORDS_PER_ACTOR * actor

export interface ActorThreadData {
  readonly job: ActorJob
  readonly index: number
  /** How many times this actor was started before. */
  readonly restarts: number
  readonly life: Int32Array
  /** The word of `Waiting.worked`. Absent if the actor must not wait for its environments. */
  readonly worked?: Int32Array | undefined
}

/**
 * A message from an actor. `told` says that one of its environments was recreated. `error` says that the actor's loop threw, and restarts
 * with new environments. `outage` is what the actor passed to `Waiting.tell`.
 */
export type ActorFault = { readonly told: string } | { readonly error: PlainError } | { readonly outage: string | null }
