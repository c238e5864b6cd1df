/**
 * The version of a custom JavaScript environment (a module), which peers compare with the one in the run's manifest. It is a prefix of the
 * digest of the module's file, followed by "+" and a digest of its other files if it has any. Version 0.1.0 of Grapevine wrote only the
 * part before the "+".
 */
import { sha256Hex } from '../../util/sha256.ts'
import { DIGEST_DIGITS } from '../files/limits.ts'
import type { EnvironmentSpec } from '../types.ts'

/** `own` is the hex digest of the module's own file. `others` has the path and digest of each file that the module imports. */
export function moduleVersion(own: string, others: readonly string[]): string {
  const first = own.slice(0, DIGEST_DIGITS)
  if (others.length === 0) return first
  return `${first}+${sha256Hex(new TextEncoder().encode([...others].sort().join('\n'))).slice(0, DIGEST_DIGITS)}`
}

/** Whether a manifest's version matches the local one. A version without "+" is compared with the first part only. */
export function isSameVersion(theirs: string, here: string): boolean {
  return theirs === here || (!theirs.includes('+') && here.startsWith(`${theirs}+`))
}

/**
 * Like `isSameVersion`, for a manifest or policy without a file list, which an earlier release may have written. Those releases hashed raw
 * bytes, so the same file with other line endings is accepted too.
 */
export function hasVersion(here: Pick<EnvironmentSpec, 'version' | 'earlierVersion' | 'files'>, theirs: string): boolean {
  if (isSameVersion(theirs, here.version) || theirs === here.earlierVersion) return true
  return (here.files?.earlierVersions() ?? []).some((earlier) => isSameVersion(theirs, earlier))
}
