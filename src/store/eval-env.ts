/**
 * Records in `eval-env/<run id>.json` the environment in which this peer evaluates a run. The record identifies custom code, but never
 * causes that code to be loaded. Only the owner may read it, because text options are private.
 */
import * as z from 'zod/mini'
import type { Storage } from '../ports/storage.ts'
import { flag } from '../util/advice.ts'
import { usageError } from '../util/errors.ts'
import { parsedJson } from '../util/json.ts'

const schema = z.object({
  /** The environment's id, or null for the training environment, whose options are then overridden by `options`. */
  id: z.nullable(z.string()),
  /** Set for custom code. `file` is only shown to the user. */
  module: z.optional(z.object({ file: z.string(), version: z.string() })),
  /** The values of `--set evalEnv.NAME` as they were typed, by NAME. */
  options: z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()])),
})

export type EvalEnvRecord = z.infer<typeof schema>

/** The run's record, or null if the run has no evaluation environment. Throws `usage` for a damaged file. */
export async function loadEvalEnvRecord(storage: Storage, run: string): Promise<EvalEnvRecord | null> {
  const bytes = await storage.read(fileOf(run))
  if (bytes === null) return null
  try {
    const { options, ...rest } = schema.parse(parsedJson(bytes))
    // Drop the option `python`, because it names a program to run, and a data folder must never choose what is run.
    const { python: _, ...others } = options
    return { ...rest, options: others }
  } catch {
    const message = `The run's evaluation environment is unknown, because ${fileOf(run)} in its data folder is damaged; resume the run with ${flag('eval-env')}.`
    throw usageError(message)
  }
}

export function saveEvalEnvRecord(storage: Storage, run: string, record: EvalEnvRecord): Promise<void> {
  return storage.write(fileOf(run), new TextEncoder().encode(`${JSON.stringify(record)}\n`), { secret: true })
}

function fileOf(run: string): string {
  return `eval-env/${run}.json`
}
