/** How this peer has met the others of a run, in `access/<run id>.json`, so that a resume trusts no peer that was untrusted before. */
import * as z from 'zod/mini'
import type { Storage } from '../ports/storage.ts'

const schema = z.object({
  /** It has been open to other machines, or has joined one. */
  open: z.boolean(),
  /** The peer that it last joined through; null for the run's creator. */
  source: z.nullable(z.string()),
})

export type RunAccess = z.infer<typeof schema>

/** A damaged file counts as the one that grants least. */
export async function loadRunAccess(storage: Storage, run: string): Promise<RunAccess> {
  const bytes = await storage.read(fileOf(run))
  if (bytes === null) return { open: false, source: null }
  try {
    return schema.parse(JSON.parse(new TextDecoder().decode(bytes)))
  } catch {
    return { open: true, source: null }
  }
}

export function saveRunAccess(storage: Storage, run: string, access: RunAccess): Promise<void> {
  return storage.write(fileOf(run), new TextEncoder().encode(`${JSON.stringify(access)}\n`))
}

function fileOf(run: string): string {
  return `access/${run}.json`
}
