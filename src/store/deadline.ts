/**
 * Stores in `deadlines/RUN.json` the time at which `--until minutes` ends a run with `--hosts`. A peer that is restarted with the same
 * number of minutes then ends together with the other peers. A damaged file counts as absent.
 */
import * as z from 'zod/mini'
import type { Clock } from '../ports/clock.ts'
import type { Storage } from '../ports/storage.ts'
import { parsedJson } from '../util/json.ts'

/** A deadline, given as the time that is left, so that it can be passed between machines whose clocks differ. */
export interface Deadline {
  /** The value of `--until minutes` that set the deadline. */
  readonly minutes: number
  readonly leftMs: number
}

const schema = z.object({ minutes: z.number(), endUnixSeconds: z.number() })

const fileOf = (run: string) => `deadlines/${run}.json`

/** The run's stored deadline, or null if there is no deadline or it has passed. */
export async function loadDeadline(storage: Storage, run: string, clock: Clock): Promise<Deadline | null> {
  const { data: stored } = schema.safeParse(parsedJson(await storage.read(fileOf(run))))
  if (stored === undefined) return null
  const { minutes, endUnixSeconds } = stored
  // Never return more than the full duration, because the wall clock may have been set back.
  const leftMs = Math.min(60_000 * minutes, 1_000 * (endUnixSeconds - clock.unixSeconds()))
  return leftMs > 0 ? { minutes, leftMs } : null
}

/** Stores `deadline`, or removes the stored deadline if `deadline` is null. */
export function saveDeadline(storage: Storage, run: string, clock: Clock, deadline: Deadline | null): Promise<void> {
  if (deadline === null) return storage.remove(fileOf(run))
  const stored = { minutes: deadline.minutes, endUnixSeconds: clock.unixSeconds() + deadline.leftMs / 1_000 }
  return storage.write(fileOf(run), new TextEncoder().encode(JSON.stringify(stored)))
}

/**
 * Stores a deadline `minutes` from now, unless a deadline for the same number of minutes is still pending. If `minutes` is undefined, a
 * pending deadline is removed.
 */
export async function beginDeadline(storage: Storage, run: string, clock: Clock, minutes: number | undefined): Promise<void> {
  if ((await loadDeadline(storage, run, clock))?.minutes === minutes) return
  await saveDeadline(storage, run, clock, minutes === undefined ? null : { minutes, leftMs: 60_000 * minutes })
}
