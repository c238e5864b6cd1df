/**
 * Version 0.2.0 digested an environment that `grapevine.train` pickled without most of its data. Its runs and policies are compared by that digest,
 * and later ones, which say `coversData`, never are.
 */
import type { StatedEnvironment } from '../../ports/files.ts'
import type { EnvironmentSpec } from '../types.ts'

/** `stated` with the digest of the pickle `here` in place of that which version 0.2.0 had for it. */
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

/** For the manifest of a new run. */
export function dataCovered(environment: EnvironmentSpec): Pick<StatedEnvironment, 'coversData'> {
  const digests = environment.files?.pickle?.()
  return digests == null ? {} : { coversData: digests.current === digests.released ? 'same' : 'more' }
}
