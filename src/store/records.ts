/**
 * The run records in a data folder's `records/`: logs in JSON Lines, which are used only to make reports. Each run has one file, numbered
 * in the order in which the runs started here. A record is kept while its run has a checkpoint, and the latest KEPT_RECORDS are always
 * kept.
 */
import type { Storage } from '../ports/storage.ts'
import { listCheckpoints } from './checkpoints.ts'
import { KEPT_RECORDS } from './limits.ts'
import { digitsOf, listNumbered, type Numbered, nextName } from './numbered-files.ts'

const FOLDER = 'records'
const ENDING = 'jsonl'

/** Lists the run records, with the latest run first. */
export function listRecords(storage: Storage): Promise<readonly Numbered[]> {
  return listNumbered(storage, FOLDER, ENDING)
}

/**
 * The file name for the record of `run` (its id in hex), whether or not the file exists yet. For a new record, old records beyond the limit
 * are removed.
 */
export async function recordOf(storage: Storage, run: string): Promise<string> {
  const all = await listRecords(storage)
  const digits = digitsOf(run)
  const own = all.find((record) => record.run === digits)
  if (own !== undefined) return own.name
  const saved = new Set((await listCheckpoints(storage)).map((checkpoint) => checkpoint.run))
  for (const old of all.slice(KEPT_RECORDS - 1)) if (!saved.has(old.run)) await storage.remove(old.name)
  return nextName(all, FOLDER, digits, ENDING)
}
