/**
 * Compares the version that a stored run or policy states with the loaded environment, in whichever way its release computed it:
 *
 * - 0.1.0 wrote only the digest of a module's own file, which is the part before the "+".
 * - 0.2.0 left most of the data out of the digest of a pickled environment. Later runs have the field `coversData`.
 * - 0.4.0 hashed a class or function as it was loaded, and not as it was written.
 * - Source files were hashed by their raw bytes (upgrade-digests.ts).
 */
import type { StatedEnvironment } from '../../../ports/files.ts'
import type { EnvironmentSpec } from '../../contract/types.ts'

/**
 * Makes the environment description `stated`, from a run or policy of version 0.2.0, comparable with the local pickled environment `here`.
 * Wherever `stated` has that pickle's old digest, the result has the pickle's current digest.
 */
export function withCurrentDigest<Stated extends StatedEnvironment>(stated: Stated, here: EnvironmentSpec): Stated {
  const digests = stated.coversData ? null : here.files?.pickle?.()
  if (digests == null) return stated
  const { version, files } = stated
  const current = (text: string) => text.replace(digests.withoutData, digests.current)
  return {
    ...stated,
    version: current(version),
    ...(files && { files: { ...files, digests: files.digests.map(([name, digest]) => [name, current(digest)]) } }),
  }
}

/**
 * The `coversData` field for the manifest of a new run. Its value says whether the current digest covers `more` data than the old one, or
 * the `same`. Empty unless the environment was pickled.
 */
export function dataCovered(environment: EnvironmentSpec): Pick<StatedEnvironment, 'coversData'> {
  const digests = environment.files?.pickle?.()
  return digests == null ? {} : { coversData: digests.current === digests.withoutData ? 'same' : 'more' }
}

/** Whether a manifest's version matches the local one. A version without "+" is compared with the first part only. */
export function isSameVersion(theirs: string, here: string): boolean {
  return theirs === here || (!theirs.includes('+') && here.startsWith(`${theirs}+`))
}

/**
 * Like `isSameVersion`, for a manifest or policy without a file list, which an earlier release may have written. Those releases hashed raw
 * bytes, so the same file with other line endings is accepted too.
 */
export function hasVersion(here: Pick<EnvironmentSpec, 'version' | 'loadedVersion' | 'files'>, theirs: string): boolean {
  if (isSameVersion(theirs, here.version) || theirs === here.loadedVersion) return true
  return (here.files?.rawVersions() ?? []).some((earlier) => isSameVersion(theirs, earlier))
}
