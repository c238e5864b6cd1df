/**
 * The latest figures in a peer's run record (observe/reports/run-record.ts), which are much more recent than its last checkpoint. Only the
 * last lines are parsed, so that the agent, which is sent at every login, needs no schema library.
 */

import type { Point } from '../../observe/dashboard/history.ts'
import type { PeerStatus } from '../../observe/events.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { listRecords } from '../../store/records.ts'
import { parsedJson } from '../../util/json.ts'

export interface LastRecorded {
  readonly point: Point | undefined
  readonly status: PeerStatus | undefined
}

/** The bytes of the run record in `folder`, or an empty array if there is none. */
export async function recordIn(folder: string): Promise<Uint8Array> {
  const storage = folderStorage(folder)
  const [record] = await listRecords(storage)
  return (record && (await storage.read(record.name))) ?? new Uint8Array()
}

/** The last curve point and the last status in the run record of `folder`. An unreadable record counts as empty. */
export async function lastRecorded(folder: string): Promise<LastRecorded> {
  const lines = new TextDecoder()
    .decode(await recordIn(folder).catch(() => undefined))
    .split('\n')
    .reverse()
  return { point: firstOf<Point>('point', lines), status: firstOf<{ status: PeerStatus }>('standing', lines)?.status }
}

function firstOf<Line>(kind: string, lines: readonly string[]): Line | undefined {
  // Skip a line that is not valid JSON, because the peer may have been killed while writing it.
  const whole = lines.find((line) => line.startsWith(`{"kind":"${kind}"`) && parsedJson(line) !== undefined)
  return whole && JSON.parse(whole)
}
