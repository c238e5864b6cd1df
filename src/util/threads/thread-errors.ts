/** Passes errors between threads as plain objects, because structured cloning would lose their class and code. */

import { type Fault, GrapevineError, messageOf } from '../errors.ts'
import { overAddressLimit } from './address-space.ts'

export interface PlainError {
  readonly code: string | null
  readonly fault: Fault
  readonly message: string
  readonly data: Readonly<Record<string, unknown>>
}

export function plainError(error: unknown): PlainError {
  if (error instanceof GrapevineError) return { code: error.code, fault: error.fault, message: error.message, data: error.data }
  return { code: null, fault: 'local', message: messageOf(error), data: {} }
}

/** Rebuilds the GrapevineError. An error without a code becomes `learner_crashed`. */
export function restoredError(error: PlainError): GrapevineError {
  if (error.code === null) return crashed(error.message)
  return new GrapevineError(error.code, error.fault, error.message, error.data)
}

export function crashed(reason: string): GrapevineError {
  const limited = /allocation failed|out of memory/i.test(reason) ? overAddressLimit('the learner') : null
  if (limited !== null) return limited
  return new GrapevineError(
    'learner_crashed',
    'local',
    `The learner thread crashed (${reason}); this is a bug in Grapevine or the environment, or a lack of memory, and training cannot continue.`,
    { reason },
  )
}
