/**
 * Stores in `steps/RUN.json` the steps that other trusted peers had made at a run's last checkpoint. A damaged file counts as empty,
 * because the peers report their steps again.
 */

import * as z from 'zod/mini'
import type { Storage } from '../ports/storage.ts'
import { parsedJson } from '../util/json.ts'
import { launchedPeers } from './hosts.ts'

export type StepsByPeer = Readonly<Record<string, number>>

const schema = z.record(z.string(), z.int().check(z.nonnegative()))

export const encodeSteps = (steps: StepsByPeer): Uint8Array => new TextEncoder().encode(JSON.stringify(steps))

/** Throws if `bytes` are malformed. */
export const decodeSteps = (bytes: Uint8Array): StepsByPeer => schema.parse(parsedJson(bytes))

const fileOf = (run: string) => `steps/${run}.json`

/** The stored step counts, updated with any higher counts that the peers of `--hosts` have reported since. */
export async function loadSteps(storage: Storage, run: string): Promise<StepsByPeer> {
  const all = schema.safeParse(parsedJson(await storage.read(fileOf(run)))).data ?? {}
  for (const { id, steps } of await launchedPeers(storage, run)) all[id] = Math.max(all[id] ?? 0, steps)
  return all
}

export async function saveSteps(storage: Storage, run: string, steps: StepsByPeer): Promise<void> {
  if (Object.keys(steps).length > 0) await storage.write(fileOf(run), encodeSteps(steps))
}
