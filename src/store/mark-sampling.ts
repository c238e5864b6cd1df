/** Records in a finished run's data folder what a later evaluation has found: that its last policy needs sampled actions. */
import type { Storage } from '../ports/storage.ts'
import { checkpointFile } from './checkpoint-file.ts'
import { loadCheckpoint } from './checkpoints.ts'
import { sealTensors } from './formats/sealed-tensors.ts'

/** Replaces the newest checkpoint. Throws as `loadCheckpoint` does, and fails with `storage`. */
export async function markSampling(storage: Storage, folder: string): Promise<void> {
  const checkpoint = await loadCheckpoint(storage, folder)
  await storage.write(checkpoint.name, sealTensors(checkpointFile({ ...checkpoint, facts: { ...checkpoint.facts, needsSampling: true } })))
}
