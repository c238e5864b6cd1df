/** A run's sample in the data folder. */
import { decodeSample, encodeSample, type RunSample } from '../../envs/sample/format.ts'
import type { Storage } from '../../ports/storage.ts'
import { loadSample, saveSample } from '../../store/sample.ts'

/** A damaged or unreadable file counts as missing. */
export function storedSample(storage: Storage, run: string): Promise<RunSample | null> {
  return loadSample(storage, run).then(decodeSample, () => null)
}

/** Resolves with false if the sample is too large. A sample that cannot be written still serves this process. */
export async function keepSample(storage: Storage, run: string, sample: RunSample): Promise<boolean> {
  const bytes = encodeSample(sample)
  // A full or lost data folder is reported with the checkpoints.
  if (bytes !== null) await saveSample(storage, run, bytes).catch(() => undefined)
  return bytes !== null
}
