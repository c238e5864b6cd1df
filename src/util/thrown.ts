/** Passes what a custom environment throws to this thread's platform, because messages between threads lose the stack. */

let listener: (error: unknown) => void = () => undefined

export function onThrown(next: (error: unknown) => void): void {
  listener = next
}

/** Returns `error`, to be thrown again. */
export function noteThrown(error: unknown): unknown {
  listener(error)
  return error
}

/** Messages that differ only in numbers, such as that of the environment's copy, are of one kind. */
export function kindOf(message: string): string {
  return message.replace(/\d+/g, '#')
}
