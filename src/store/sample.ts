/**
 * Stores the sample of a run's environment (envs/sample) in `samples/RUN.json`. Only the owner may read the file, because observations can
 * show the user's data. A damaged file counts as missing.
 */
import { decodeSample, type RunSample } from '../envs/sample/format.ts'
import type { Storage } from '../ports/storage.ts'

const fileOf = (run: string) => `samples/${run}.json`

export async function loadSample(storage: Storage, run: string): Promise<RunSample | null> {
  return decodeSample(await storage.read(fileOf(run)))
}

/** `bytes` come from `encodeSample`. */
export function saveSample(storage: Storage, run: string, bytes: Uint8Array): Promise<void> {
  return storage.write(fileOf(run), bytes, { secret: true })
}
