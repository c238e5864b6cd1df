/**
 * Earlier policies of a run, in the data folder's `snapshots/`, so that a report can replay the run's beginning and middle. Each snapshot
 * is a checkpoint with only the parts needed to act, numbered by its step count. At most five are kept, however long the run is: the first,
 * and those that could still end up nearest to the run's middle.
 */
import type { FileBytes, Storage } from '../ports/storage.ts'
import { SNAPSHOT_GROWTH } from './limits.ts'
import { digitsOf, listNumbered, type Numbered, numberedName } from './numbered-files.ts'

const FOLDER = 'snapshots'
const ENDING = 'safetensors'

/** Lists the snapshots of `run` (its id in hex), latest first. */
export async function listSnapshots(storage: Storage, run: string): Promise<readonly Numbered[]> {
  return (await listNumbered(storage, FOLDER, ENDING)).filter((file) => file.run === digitsOf(run))
}

/**
 * Whether a new snapshot should be saved at `steps`. `last` is the step count of the latest snapshot, or null if there is no snapshot yet.
 */
export function isSnapshotDue(steps: number, last: number | null): boolean {
  return last === null || steps > SNAPSHOT_GROWTH * last
}

/** Stores an encoded checkpoint as the snapshot at `steps`, and removes the snapshots that no report will need. */
export async function saveSnapshot(storage: Storage, run: string, steps: number, bytes: FileBytes): Promise<void> {
  await storage.write(numberedName(FOLDER, steps, digitsOf(run), ENDING), bytes)
  const firstHalf = (await listSnapshots(storage, run)).filter(({ number }) => number <= steps / 2)
  for (const { name } of firstHalf.slice(1, -1)) await storage.remove(name)
}
