/**
 * Reads what data folders of releases up to 0.9.0 keep in other files than today's. Each function is asked only if today's file is absent.
 * Nothing here writes: the next save creates today's file beside the old one.
 */
import * as z from 'zod/mini'
import type { Ledger } from '../ports/ledger.ts'
import type { Storage } from '../ports/storage.ts'
import { parsedJson } from '../util/json.ts'
import { EMPTY_LEDGER, ledgerOf } from '../wire/ledger/merge.ts'
import { loadRoster } from './swarm-policies.ts'

const stepsSchema = z.record(z.string().check(z.regex(/^[A-Za-z0-9]+$/)), z.int().check(z.nonnegative()))

/** Releases before 0.9.0 had no ledger. From 0.5.0 on they stored the other trusted peers' steps in `steps/RUN.json`. */
export async function upgradedLedger(storage: Storage, run: string): Promise<Ledger> {
  const name = (await storage.list('steps')).find((file) => file.startsWith(run))
  const stored = name === undefined ? undefined : stepsSchema.safeParse(parsedJson(await storage.read(`steps/${name}`))).data
  return stored ? ledgerOf('trusted', Object.fromEntries(Object.entries(stored).map(([id, steps]) => [id, { steps }]))) : EMPTY_LEDGER
}

/** Releases up to 0.9.0 noted only the file of a swarm key, in the roster, and only in a run that had other trusted peers. */
export async function upgradedSwarmKey(storage: Storage, run: string): Promise<{ readonly file: string } | null> {
  const { swarmKeyFile: file } = await loadRoster(storage, run)
  return typeof file === 'string' ? { file } : null
}
