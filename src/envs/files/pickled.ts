/**
 * Version 0.2.0 left most of the data out of the digest of an environment pickled by `grapevine.train`. Runs and policies from that version
 * are compared by the old digest. Later ones have the field `coversData`, and are compared only by the current digest.
 */
import type { StatedEnvironment } from '../../ports/files.ts'
import type { EnvironmentSpec } from '../types.ts'

/** Returns `stated` with version 0.2.0's digest of the local pickle `here` replaced by that pickle's current digest. */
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

/** The `coversData` field for the manifest of a new run. Empty unless the environment was pickled. */
export function dataCovered(environment: EnvironmentSpec): Pick<StatedEnvironment, 'coversData'> {
  const digests = environment.files?.pickle?.()
  return digests == null ? {} : { coversData: digests.current === digests.released ? 'same' : 'more' }
}
