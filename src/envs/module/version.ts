/**
 * A module's version is a prefix of its file's digest, followed by "+" and a digest of its other files if it has any. Manifests of the
 * first release have only the first part.
 */
import { sha256Hex } from '../../util/sha256.ts'
import { DIGEST_DIGITS } from '../files/limits.ts'
import type { EnvironmentSpec } from '../types.ts'

/** `own` is the file's digest in hex. `others` has the path and digest of each file that the module imports. */
export function moduleVersion(own: string, others: readonly string[]): string {
  const first = own.slice(0, DIGEST_DIGITS)
  if (others.length === 0) return first
  return `${first}+${sha256Hex(new TextEncoder().encode([...others].sort().join('\n'))).slice(0, DIGEST_DIGITS)}`
}

/** Whether a manifest's version matches the local one. A version without "+" is compared with the first part only. */
export function isSameVersion(theirs: string, here: string): boolean {
  return theirs === here || (!theirs.includes('+') && here.startsWith(`${theirs}+`))
}

/** Like `isSameVersion`, for a manifest or policy without a file list, whose digest may have been computed with other line endings. */
export function hasVersion({ version, files }: Pick<EnvironmentSpec, 'version' | 'files'>, theirs: string): boolean {
  return isSameVersion(theirs, version) || (files?.earlierVersions() ?? []).some((earlier) => isSameVersion(theirs, earlier))
}
