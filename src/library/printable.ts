/** Node prints an uncaught error as it is, and the message of one of ours may quote an environment's exception. */
import { withVisibleControls } from '../util/control-characters.ts'
import { GrapevineError } from '../util/errors.ts'

/** Escapes the control characters in a GrapevineError's message and stack, and returns `error`. Its `cause` stays as it was thrown. */
export function printable(error: unknown): unknown {
  if (!(error instanceof GrapevineError)) return error
  return Object.assign(error, { stack: withVisibleControls(error.stack ?? ''), message: withVisibleControls(error.message) })
}
