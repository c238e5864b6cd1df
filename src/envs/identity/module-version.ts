/**
 * The version of a custom JavaScript environment (a module), which peers compare with the one in the run's manifest. It is a prefix of the
 * digest of the module's file, followed by "+" and a digest of its other files if it has any.
 */
import { sha256Hex } from '../../util/sha256.ts'
import { DIGEST_DIGITS } from './files/limits.ts'

/** `own` is the hex digest of the module's own file. `others` has the path and digest of each file that the module imports. */
export function moduleVersion(own: string, others: readonly string[]): string {
  const first = own.slice(0, DIGEST_DIGITS)
  if (others.length === 0) return first
  return `${first}+${sha256Hex(new TextEncoder().encode([...others].sort().join('\n'))).slice(0, DIGEST_DIGITS)}`
}
