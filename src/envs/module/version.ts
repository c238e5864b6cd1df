/**
 * Versions of modules: the beginning of the file's digest and, where there are other files, behind a plus that of theirs. Manifests of the first
 * release have the first part alone.
 */
import { sha256Hex } from '../../util/sha256.ts'
import { DIGEST_DIGITS } from '../files/limits.ts'
import type { EnvironmentSpec } from '../types.ts'

/** `own`: the file's digest in hex; `others`: path and digest of each file that it imports. */
export function moduleVersion(own: string, others: readonly string[]): string {
  const first = own.slice(0, DIGEST_DIGITS)
  if (others.length === 0) return first
  return `${first}+${sha256Hex(new TextEncoder().encode([...others].sort().join('\n'))).slice(0, DIGEST_DIGITS)}`
}

/** Whether a manifest's version is that of the environment here, as far as the manifest tells. */
export function isSameVersion(theirs: string, here: string): boolean {
  return theirs === here || (!theirs.includes('+') && here.startsWith(`${theirs}+`))
}

/** The same for a manifest or policy without a list of files, whose version may be a digest of other line endings. */
export function hasVersion({ version, files }: Pick<EnvironmentSpec, 'version' | 'files'>, theirs: string): boolean {
  return isSameVersion(theirs, version) || (files?.earlierVersions() ?? []).some((earlier) => isSameVersion(theirs, earlier))
}
