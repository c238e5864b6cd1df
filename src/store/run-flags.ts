/**
 * Keeps in `settings/RUN.json` the flags with which a run was created. A manifest has only the values that followed from them, so it cannot
 * say which of those the user chose. The flags are only printed, never followed. Only the owner may read them, because they have paths.
 */
import * as z from 'zod/mini'
import type { Storage } from '../ports/storage.ts'
import { parsedJson } from '../util/json.ts'
import type { Flags } from '../util/shell/command.ts'

const schema = z.record(z.string().check(z.regex(/^[a-z-]+$/)), z.union([z.boolean(), z.string(), z.array(z.string())]))

const fileOf = (run: string) => `settings/${run}.json`

/** Resolves with null if the file is missing or damaged. */
export async function loadRunFlags(storage: Storage, run: string): Promise<Flags | null> {
  const bytes = await storage.read(fileOf(run)).catch(() => null)
  return (bytes && schema.safeParse(parsedJson(bytes)).data) ?? null
}

export function saveRunFlags(storage: Storage, run: string, flags: Flags): Promise<void> {
  return storage.write(fileOf(run), new TextEncoder().encode(`${JSON.stringify(flags, null, 2)}\n`), { secret: true })
}
