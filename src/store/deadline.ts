/**
 * Stores in `deadlines/RUN.json` when the `--until minutes` of a run on hosts are over. A peer that is started again with the same number
 * of minutes then ends with the others. A damaged file counts as absent.
 */
import * as z from 'zod/mini'
import type { Clock } from '../ports/clock.ts'
import type { Storage } from '../ports/storage.ts'
import { parsedJson } from '../util/json.ts'

/** The time is relative, so that it can be passed between machines whose clocks differ. */
export interface Deadline {
  /** The value of `--until minutes` that set it. */
  readonly minutes: number
  readonly leftMs: number
}

const schema = z.object({ minutes: z.number(), endUnixSeconds: z.number() })

const fileOf = (run: string) => `deadlines/${run}.json`

/** Null if there is none, or if it has passed. */
export async function loadDeadline(storage: Storage, run: string, clock: Clock): Promise<Deadline | null> {
  const { data: stored } = schema.safeParse(parsedJson(await storage.read(fileOf(run))))
  if (stored === undefined) return null
  const { minutes, endUnixSeconds } = stored
  // The wall clock may have been set back.
  const leftMs = Math.min(60_000 * minutes, 1_000 * (endUnixSeconds - clock.unixSeconds()))
  return leftMs > 0 ? { minutes, leftMs } : null
}

/** Null removes the stored deadline. */
export function saveDeadline(storage: Storage, run: string, clock: Clock, deadline: Deadline | null): Promise<void> {
  if (deadline === null) return storage.remove(fileOf(run))
  const stored = { minutes: deadline.minutes, endUnixSeconds: clock.unixSeconds() + deadline.leftMs / 1_000 }
  return storage.write(fileOf(run), new TextEncoder().encode(JSON.stringify(stored)))
}

/** Keeps a pending deadline of the same `minutes`. Otherwise the minutes count from now. */
export async function beginDeadline(storage: Storage, run: string, clock: Clock, minutes: number | undefined): Promise<void> {
  if ((await loadDeadline(storage, run, clock))?.minutes === minutes) return
  await saveDeadline(storage, run, clock, minutes === undefined ? null : { minutes, leftMs: 60_000 * minutes })
}
