/**
 * Stores the sample of a run's environment (envs/rehearsal/sample) in `samples/RUN.json`. Only the owner may read the file, because observations can
 * show the user's data.
 */
import type { Storage } from '../ports/storage.ts'

/** Beside the `run`'s sample, a peer that differs from it keeps one of the environment that its user has `accepted`. */
export type SampleKind = 'run' | 'accepted'

const fileOf = (run: string, kind: SampleKind) => `samples/${run}${kind === 'run' ? '' : '.accepted'}.json`

/** The bytes for `decodeSample`, or null if there is no sample. */
export function loadSample(storage: Storage, run: string, kind: SampleKind = 'run'): Promise<Uint8Array | null> {
  return storage.read(fileOf(run, kind))
}

/** `bytes` come from `encodeSample`. Null removes the sample. */
export function saveSample(storage: Storage, run: string, bytes: Uint8Array | null, kind: SampleKind = 'run'): Promise<void> {
  return bytes === null ? storage.remove(fileOf(run, kind)) : storage.write(fileOf(run, kind), bytes, { secret: true })
}
