/**
 * Passes the errors that a custom environment throws to a listener in the same thread, because a message to another thread would lose the
 * stack trace.
 */

let listener: (error: unknown) => void = () => undefined

export function onThrown(next: (error: unknown) => void): void {
  listener = next
}

/** Reports `error` to the listener, and returns it so that the caller can rethrow it. */
export function noteThrown(error: unknown): unknown {
  listener(error)
  return error
}

/** A key for grouping error messages. Messages that differ only in numbers, such as the environment's index, get the same key. */
export function kindOf(message: string): string {
  return message.replace(/\d+/g, '#')
}
