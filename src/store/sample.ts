/**
 * Stores the sample of a run's environment (envs/sample) in `samples/RUN.json`. Only the owner may read the file, because observations can
 * show the user's data.
 */
import type { Storage } from '../ports/storage.ts'

const fileOf = (run: string) => `samples/${run}.json`

/** The bytes for `decodeSample`, or null if there is no sample. */
export function loadSample(storage: Storage, run: string): Promise<Uint8Array | null> {
  return storage.read(fileOf(run))
}

/** `bytes` come from `encodeSample`. */
export function saveSample(storage: Storage, run: string, bytes: Uint8Array): Promise<void> {
  return storage.write(fileOf(run), bytes, { secret: true })
}
