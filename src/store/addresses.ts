/**
 * Stores other peers' addresses for each run in `addresses.json`, newest first and limited in number. The addresses are only hints, so a
 * malformed file counts as empty.
 */
import * as z from 'zod/mini'
import type { Storage } from '../ports/storage.ts'
import { parsedJson } from '../util/json.ts'
import { MAX_STORED_ADDRESSES, MAX_STORED_RUNS } from './limits.ts'

const FILE = 'addresses.json'

const schema = z.array(z.object({ run: z.string(), addresses: z.array(z.string()) }))
type Stored = z.infer<typeof schema>

/** The addresses stored for `run` (its id in hex), newest first. Empty if the run is unknown. */
export async function loadAddresses(storage: Storage, run: string): Promise<readonly string[]> {
  const stored = await load(storage)
  return stored.find((entry) => entry.run === run)?.addresses ?? []
}

/** The run that this peer took part in most recently, with its stored addresses, or null if there is none. */
export async function storedRun(storage: Storage): Promise<{ readonly run: string; readonly addresses: readonly string[] } | null> {
  return (await load(storage))[0] ?? null
}

/**
 * Stores `addresses` (newest first) ahead of those already stored for `run`, and makes it the most recent run. Entries beyond the limits
 * are dropped.
 */
export async function saveAddresses(storage: Storage, run: string, addresses: readonly string[]): Promise<void> {
  const stored = await load(storage)
  const older = stored.find((entry) => entry.run === run)?.addresses ?? []
  const kept = [...new Set([...addresses, ...older])].slice(0, MAX_STORED_ADDRESSES)
  const runs = [{ run, addresses: kept }, ...stored.filter((entry) => entry.run !== run)].slice(0, MAX_STORED_RUNS)
  await storage.write(FILE, new TextEncoder().encode(`${JSON.stringify(runs, null, 2)}\n`))
}

async function load(storage: Storage): Promise<Stored> {
  return schema.safeParse(parsedJson(await storage.read(FILE))).data ?? []
}
