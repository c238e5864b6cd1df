/** A run's sample in the data folder. */
import { decodeSample, encodeSample, type RunSample } from '../../envs/rehearsal/sample/format.ts'
import type { Storage } from '../../ports/storage.ts'
import { loadSample, type SampleKind, saveSample } from '../../store/sample.ts'

/** A damaged or unreadable file counts as missing. */
export function storedSample(storage: Storage, run: string, kind?: SampleKind): Promise<RunSample | null> {
  return loadSample(storage, run, kind).then(decodeSample, () => null)
}

/** Replaces the stored sample, and resolves with false if the new one is null or too large. One that cannot be written still serves this process. */
export async function keepSample(storage: Storage, run: string, sample: RunSample | null, kind?: SampleKind): Promise<boolean> {
  const bytes = sample && encodeSample(sample)
  // A full or lost data folder is reported with the checkpoints.
  await saveSample(storage, run, bytes, kind).catch(() => undefined)
  return bytes !== null
}
