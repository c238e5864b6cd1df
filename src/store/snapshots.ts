/**
 * Earlier policies of a run, in `snapshots/` of its data folder, so that a report can play its beginning and its middle. Each is a checkpoint with only
 * what acts, numbered by its steps. However long the run gets, five are kept at most: the first, and those that can still be nearest to its middle.
 */
import type { Storage } from '../ports/storage.ts'
import { SNAPSHOT_GROWTH } from './limits.ts'
import { digitsOf, listNumbered, type Numbered, numberedName } from './numbered-files.ts'

const FOLDER = 'snapshots'
const ENDING = 'safetensors'

/** The latest first. `run`: its id in hex, here and below. */
export async function listSnapshots(storage: Storage, run: string): Promise<readonly Numbered[]> {
  return (await listNumbered(storage, FOLDER, ENDING)).filter((file) => file.run === digitsOf(run))
}

/** `last`: the steps of the latest snapshot; null: there is none. */
export function isSnapshotDue(steps: number, last: number | null): boolean {
  return last === null || steps > SNAPSHOT_GROWTH * last
}

/** Stores a sealed checkpoint after `steps`, and removes the snapshots that no report will need. */
export async function saveSnapshot(storage: Storage, run: string, steps: number, bytes: Uint8Array): Promise<void> {
  await storage.write(numberedName(FOLDER, steps, digitsOf(run), ENDING), bytes)
  const firstHalf = (await listSnapshots(storage, run)).filter(({ number }) => number <= steps / 2)
  for (const { name } of firstHalf.slice(1, -1)) await storage.remove(name)
}
