/**
 * Advice on the Windows and macOS settings that can block a joiner from a running peer. The joiner cannot know the other machine's system,
 * so both are named.
 */
import { isThisMachine } from '../../peer/joining/obtain.ts'
import { GrapevineError } from '../../util/errors.ts'

export const BLOCKED_BY_SYSTEM =
  'If the other peer runs on Windows and its firewall prompt was cancelled, Node.js stays blocked there: allow it under "Allow an app through Windows Firewall". On macOS, the terminal or editor that starts a peer needs the permission "Local Network" (System Settings, Privacy & Security).'

/**
 * Adds BLOCKED_BY_SYSTEM to the error of a join that got no answer. Other errors are unchanged, as are the errors for a closed port on this
 * machine or an unknown host name.
 */
export function withSystemAdvice(error: unknown): unknown {
  if (!(error instanceof GrapevineError) || error.data.unanswered !== true) return error
  const { address, cause } = error.data
  if (error.code === 'refused' && (isThisMachine(String(address)) || /ENOTFOUND|EAI_AGAIN/.test(String(cause)))) return error
  return new GrapevineError(error.code, error.fault, `${error.message} ${BLOCKED_BY_SYSTEM}`, error.data)
}
