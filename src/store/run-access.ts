/**
 * Records in `access/<run id>.json` how this peer has connected to a run's other peers, so that resuming never trusts a peer that was
 * untrusted before. The file also has what the user has said once for the whole run.
 */
import * as z from 'zod/mini'
import type { Storage } from '../ports/storage.ts'
import { parsedJson } from '../util/json.ts'

const schema = z.object({
  /** True if, in this run, this peer has ever listened on an address that other machines can reach, or joined through another machine. */
  open: z.boolean(),
  /** The peer through which this peer last joined, or null for the run's creator. */
  source: z.nullable(z.string()),
  /** The last `--peer-name` that was given. */
  name: z.optional(z.string()),
  /** The codes that `--accept` has ever been given in this run, as far as they last (util/findings/apply.ts). */
  accepted: z.optional(z.array(z.string())),
})

export type RunAccess = z.infer<typeof schema>

/** Loads the record of `run`. A damaged file is read as the values that grant the least trust. */
export async function loadRunAccess(storage: Storage, run: string): Promise<RunAccess> {
  const bytes = await storage.read(fileOf(run))
  if (bytes === null) return { open: false, source: null }
  return schema.safeParse(parsedJson(bytes)).data ?? { open: true, source: null }
}

export function saveRunAccess(storage: Storage, run: string, access: RunAccess): Promise<void> {
  return storage.write(fileOf(run), new TextEncoder().encode(`${JSON.stringify(access)}\n`))
}

function fileOf(run: string): string {
  return `access/${run}.json`
}
