/**
 * Recognises an asynchronous environment by the promises that it returns. Code that steps environments never waits for a promise. The code
 * that loads a custom environment watches for promises with `returnsPromises`, and then moves the instances to a thread that awaits them
 * (envs/loading/remote).
 */
import { GrapevineError } from '../../../util/errors.ts'

/** The fields of a step's result, in the order that they have when the result is an array. */
const PARTS = ['observation', 'reward', 'terminated', 'truncated', 'done']

/** For each call of `returnsPromises` that is in progress, the promises that environments have returned during that call. */
const watches = new Set<Promise<unknown>[]>()

let refusals = 0

/** How often `refusePromise` has thrown in this thread. */
export function refusedPromises(): number {
  return refusals
}

export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function'
}

/** Whether an instance declares `step` as async. That is the only sign before training if the instance may not be stepped. */
export function hasAsyncStep(made: unknown): boolean {
  return Object(Object(made).step)[Symbol.toStringTag] === 'AsyncFunction'
}

/**
 * Records a promise from the user's code that nothing awaits, so that `returnsPromises` learns of it. A rejection of the promise is
 * ignored.
 */
export function notePromise(promise: PromiseLike<unknown>): void {
  const settled = Promise.resolve(promise).catch(() => undefined)
  for (const left of watches) left.push(settled)
}

/** Throws `environment` if `method` returned a promise. */
export function refusePromise(returned: unknown, method: string): void {
  if (!isPromise(returned)) return
  notePromise(returned)
  refusals++
  const message = `${method} returned a promise, which cannot be awaited here. Training awaits an environment that returns promises from its first calls on; if this one does so only sometimes, declare ${method} async.`
  throw new GrapevineError('environment', 'local', message, { isPromise: true })
}

/**
 * Throws the error `environment` if a field of the result of `method` is a promise. A promise is truthy, so as the value of `terminated` it
 * would end every episode.
 */
export function refuseUnawaited(returned: unknown, method: string): void {
  if (typeof returned !== 'object' || returned === null) return
  const { observation, reward, terminated, truncated, done } = returned as Readonly<Record<string, unknown>>
  const isList = Array.isArray(returned) && returned.length <= PARTS.length
  // This check runs in every step, so it allocates no array for the usual result.
  if (!(isList || isPromise(observation) || isPromise(reward) || isPromise(terminated) || isPromise(truncated) || isPromise(done))) return
  const parts = isList ? returned : [observation, reward, terminated, truncated, done]
  const at = parts.findIndex(isPromise)
  if (at < 0) return
  const message = `${method} returned a promise as its ${PARTS[at]}; declare ${method} async, and await that value.`
  throw new GrapevineError('environment', 'local', message)
}

export function isPromiseRefusal(error: unknown): boolean {
  return error instanceof GrapevineError && error.data.isPromise === true
}

/**
 * Runs `work` and resolves with its `value`. If an environment returned promises meanwhile, the result or error of `work` is dropped
 * instead, and `left` has those promises.
 */
export async function returnsPromises<T>(
  work: () => T | Promise<T>,
): Promise<{ readonly value: T } | { readonly left: readonly Promise<unknown>[] }> {
  const left: Promise<unknown>[] = []
  watches.add(left)
  try {
    const value = await work()
    return left.length === 0 ? { value } : { left }
  } catch (error) {
    if (left.length === 0) throw error
    return { left }
  } finally {
    watches.delete(left)
  }
}
