/**
 * Stores banned peers in `bans.json`, so that bans survive a restart. A malformed file is an error (`bad_bans`), because treating it as
 * empty would let every banned peer in.
 */
import * as z from 'zod'
import type { PeerId } from '../ports/network.ts'
import type { Storage } from '../ports/storage.ts'
import { GrapevineError } from '../util/errors.ts'
import { parsedJson } from '../util/json.ts'
import { MAX_STORED_BANS } from './limits.ts'

const FILE = 'bans.json'

const schema = z.array(z.object({ peer: z.string(), why: z.string(), sinceSeconds: z.int(), untilSeconds: z.int().nullable() }))

export interface Ban {
  readonly peer: PeerId
  /** The reason for the ban, for display. */
  readonly why: string
  /** The ban's start and end in Unix seconds. If `untilSeconds` is null, the ban lasts until it is lifted. */
  readonly sinceSeconds: number
  readonly untilSeconds: number | null
}

/** Returns the bans, oldest first. */
export async function loadBans(storage: Storage): Promise<readonly Ban[]> {
  const bytes = await storage.read(FILE)
  if (bytes === null) return []
  const { data: bans } = schema.safeParse(parsedJson(bytes))
  if (bans !== undefined) return bans
  const message = `The file ${FILE} in the data folder is damaged: restore it from a copy, or delete it to lift all bans.`
  throw new GrapevineError('bad_bans', 'local', message, { file: FILE })
}

/** Stores the newest MAX_STORED_BANS of `bans`, which must be ordered oldest first. */
export async function saveBans(storage: Storage, bans: readonly Ban[]): Promise<void> {
  await storage.write(FILE, new TextEncoder().encode(`${JSON.stringify(bans.slice(-MAX_STORED_BANS), null, 2)}\n`))
}
