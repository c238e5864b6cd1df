/**
 * Stores which policy has won a comparison of a run's saved policies, in `choices/RUN/`. A file is named after the policies that were
 * compared, so it applies only while the run has just those. An unreadable file counts as absent, because the comparison can be repeated.
 */
import * as z from 'zod/mini'
import type { Storage } from '../ports/storage.ts'
import type { StartComparison } from '../ports/summary.ts'
import { parsedJson } from '../util/json.ts'
import { digitsOf } from './numbered-files.ts'
import { startSchema } from './start-comparison.ts'

interface StoredScore {
  readonly mean: number
  readonly std: number
  readonly count: number
  readonly cut: number
  readonly success?: { readonly rate: number; readonly count: number }
}

export interface StoredChoice {
  /** The digest of the winning policy. */
  readonly winner: string
  /** The returns of the policies that have any, by their digests. */
  readonly scores: Readonly<Record<string, StoredScore>>
  /** False if time ran out before all policies had been compared. */
  readonly isComplete: boolean
  /** The winner against the run's starting policy, if that was compared. */
  readonly start?: StartComparison | undefined
}

const success = z.exactOptional(z.object({ rate: z.number(), count: z.number() }))
const score = z.object({ mean: z.number(), std: z.number(), count: z.number(), cut: z.number(), success })
const schema = z.object({
  winner: z.string(),
  scores: z.record(z.string(), score),
  isComplete: z.boolean(),
  start: z.optional(startSchema),
})

/** `run` is the run's id or its first digits, and `comparison` is a digest of what was compared. */
export async function loadChoice(storage: Storage, run: string, comparison: string): Promise<StoredChoice | null> {
  const bytes = await storage.read(nameOf(run, comparison)).catch(() => null)
  return schema.safeParse(parsedJson(bytes)).data ?? null
}

/** Fails with `storage`. */
export function saveChoice(storage: Storage, run: string, comparison: string, choice: StoredChoice): Promise<void> {
  return storage.write(nameOf(run, comparison), new TextEncoder().encode(`${JSON.stringify(choice, null, 2)}\n`))
}

export async function hasChoices(storage: Storage, run: string): Promise<boolean> {
  return (await storage.list(folderOf(run)).catch(() => [])).length > 0
}

function nameOf(run: string, comparison: string): string {
  return `${folderOf(run)}/${comparison}.json`
}

function folderOf(run: string): string {
  return `choices/${digitsOf(run)}`
}
