/**
 * Version 0.2.0 left most of the data out of the digest of an environment pickled by `grapevine.train`. Runs and policies from that version
 * are compared by the old digest. Later ones have the field `coversData`, and are compared only by the current digest.
 */
import type { StatedEnvironment } from '../../ports/files.ts'
import type { EnvironmentSpec } from '../types.ts'

/**
 * Makes the environment description `stated`, from a run or policy of version 0.2.0, comparable with the local pickled environment `here`.
 * Wherever `stated` has that pickle's old digest, the result has the pickle's current digest.
 */
export function withCurrentDigest<Stated extends StatedEnvironment>(stated: Stated, here: EnvironmentSpec): Stated {
  const digests = stated.coversData ? null : here.files?.pickle?.()
  if (digests == null) return stated
  const { version, files } = stated
  const current = (text: string) => text.replace(digests.released, digests.current)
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
  return digests == null ? {} : { coversData: digests.current === digests.released ? 'same' : 'more' }
}
