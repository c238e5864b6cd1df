/** Grapevine's error class, and helpers for handling any other thrown value. */
export type Fault = 'local' | 'peer' | 'network'

/**
 * The class of all Grapevine errors. `code` identifies the error for programs, and `fault` says which side caused it. `message` is one
 * sentence for the user: what happened, why, and what to do. `data` can be structured-cloned.
 */
export class GrapevineError<Code extends string = string> extends Error {
  readonly code: Code
  readonly fault: Fault
  readonly data: Readonly<Record<string, unknown>>

  constructor(code: Code, fault: Fault, message: string, data: Readonly<Record<string, unknown>> = {}) {
    super(message)
    this.name = 'GrapevineError'
    this.code = code
    this.fault = fault
    this.data = data
  }
}

/** The error for a wrong flag, setting or argument. */
export function usageError(message: string, data?: GrapevineError['data']): GrapevineError<'usage'> {
  return new GrapevineError('usage', 'local', message, data)
}

/** The message of a thrown error, or any other thrown value as text. */
export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown)
}

/** Returns a thrown value as an Error, wrapping it if it is not one. */
export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown))
}
