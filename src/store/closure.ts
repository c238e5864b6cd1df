/**
 * What keeps other peers out of a run: its swarm key and its allow-list, remembered in `secrets/<run id>.closed.json`. The file is readable
 * by its owner only, because it may hold a key that came in an invite token. A run that was never closed has no such file.
 */
import * as z from 'zod/mini'
import type { Storage } from '../ports/storage.ts'
import { parsedJson } from '../util/json.ts'
import { SWARM_KEY_BYTES } from '../wire/limits.ts'
import { upgradedSwarmKey } from './upgrade-folder.ts'

const FOLDER = 'secrets'
const ENDING = '.closed.json'

const hexKey = z.string().check(z.regex(/^[0-9a-f]*$/), z.length(2 * SWARM_KEY_BYTES))

/** A path is absolute, or relative to the data folder. */
const schema = z.object({
  swarmKey: z.nullable(z.union([z.object({ file: z.string() }), z.object({ hex: hexKey })])),
  allow: z.nullable(z.string()),
})

export type Closure = z.infer<typeof schema>

export const OPEN: Closure = { swarmKey: null, allow: null }

/** The closure of `run` (its id in hex), or null if its file is damaged. */
export async function loadClosure(storage: Storage, run: string): Promise<Closure | null> {
  const bytes = await storage.read(closureName(run))
  if (bytes !== null) return schema.safeParse(parsedJson(bytes)).data ?? null
  return { ...OPEN, swarmKey: await upgradedSwarmKey(storage, run) }
}

export function saveClosure(storage: Storage, run: string, closure: Closure): Promise<void> {
  return storage.write(closureName(run), new TextEncoder().encode(`${JSON.stringify(closure)}\n`), { secret: true })
}

/** The ids of the runs that are or were closed. */
export async function listClosedRuns(storage: Storage): Promise<readonly string[]> {
  return (await storage.list(FOLDER)).flatMap((name) => (name.endsWith(ENDING) ? name.slice(0, -ENDING.length) : []))
}

export function closureName(run: string): string {
  return `${FOLDER}/${run}${ENDING}`
}
