/**
 * Keeps the private arguments of a run's environment (envs/identity/privacy) in `secrets/RUN-ID.arguments.json`, which only the owner may read. The
 * run's manifest has only their seals. The file is a settings file, so a printed command can name it in place of the values.
 */
import * as z from 'zod/mini'
import type { Storage } from '../ports/storage.ts'
import { parsedJson } from '../util/json.ts'

/** The values of `--set`, by their whole names, such as `env.database`. */
export type StoredArguments = Readonly<Record<string, unknown>>

const schema = z.object({ set: z.record(z.string(), z.json()) })

export function argumentsName(run: string): string {
  return `secrets/${run}.arguments.json`
}

/** Resolves with no arguments if the file is missing, damaged or another user's. The user is then asked for the values. */
export async function loadPrivateArguments(storage: Storage, run: string): Promise<StoredArguments> {
  const bytes = await storage.read(argumentsName(run)).catch(() => null)
  return (bytes && schema.safeParse(parsedJson(bytes)).data?.set) ?? {}
}

export function savePrivateArguments(storage: Storage, run: string, set: StoredArguments): Promise<void> {
  return storage.write(argumentsName(run), new TextEncoder().encode(`${JSON.stringify({ set }, null, 2)}\n`), { secret: true })
}
