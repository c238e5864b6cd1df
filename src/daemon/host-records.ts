/**
 * Loads the records (curves and events) that were fetched from the peers launched with `--hosts`, and puts their return curves on the time
 * axis of another record of the run.
 */

import type { Past } from '../observe/dashboard/history.ts'
import type { RunRecord } from '../observe/reports/run-record.ts'
import type { Storage } from '../ports/storage.ts'
import { fetchedName, launchedPeers } from '../store/hosts.ts'
import { decodeRecord } from './upgrade-record.ts'

export interface PeerRecord {
  readonly id: string
  readonly name: string | undefined
  readonly record: RunRecord
  /** How far the peer's clock is ahead of this machine's, in seconds. */
  readonly clockAheadSeconds: number
  /** Whether the peer was running at its host's last answer. */
  readonly isRunning?: boolean
}

export async function loadHostRecords(storage: Storage, run: string): Promise<PeerRecord[]> {
  const records: PeerRecord[] = []
  for (const { id, name, state, on } of await launchedPeers(storage, run)) {
    const record = decodeRecord((await storage.read(fetchedName(run, id, 'record'))) ?? new Uint8Array())
    if (record.lives.length > 0) records.push({ id, name, record, clockAheadSeconds: on.clockAheadSeconds, isRunning: state === 'running' })
  }
  return records
}

type Clocked = Pick<PeerRecord, 'record' | 'clockAheadSeconds'>

/**
 * Converts `seconds` of the record `from` to the time axis of the record `into`. That axis counts only the time in which the record's
 * daemon was running (its `lives`). After the daemon's last stop, the axis continues for as long as the others kept training.
 */
export function secondsOn(into: Clocked, from: Clocked, seconds: number): number {
  const { lives } = into.record
  const life = from.record.lives.findLast((one) => one.seconds <= seconds) ?? from.record.lives[0]
  if (life === undefined || lives.length === 0) return seconds
  const unixSeconds = life.unixSeconds + seconds - life.seconds - from.clockAheadSeconds + into.clockAheadSeconds
  const i = Math.max(
    0,
    lives.findLastIndex((one) => one.unixSeconds <= unixSeconds),
  )
  const placed = lives[i]!.seconds + Math.max(0, unixSeconds - lives[i]!.unixSeconds)
  return Math.round(10 * Math.min(placed, lives[i + 1]?.seconds ?? Number.POSITIVE_INFINITY)) / 10
}

/** Adds the return curves of `others` to the record `into`, on that record's time axis. */
export function addCurves(into: Clocked, others: readonly PeerRecord[]): void {
  if (into.record.lives.length === 0) return
  for (const other of others) {
    const { id, name, record } = other
    const points = record.returns.points.map(
      ({ seconds, steps, returnMean }) => [secondsOn(into, other, seconds), steps, returnMean] as const,
    )
    if (points.length > 0) into.record.peers.replace({ id, name, points })
  }
}

/** The record's curves in the form that the dashboard shows. `self` is the id of the record's peer. */
export function pastOf({ seconds, curves, returns, peers }: RunRecord, self: string): Past {
  const own = returns.points.map((point) => [point.seconds, point.steps, point.returnMean] as const)
  return { seconds, points: [...curves.points], returns: [...(own.length === 0 ? [] : [{ id: self, points: own }]), ...peers.all] }
}
