/**
 * Reads a run's record (its curves, events and statuses) from the data folder, together with what was fetched from its hosts. Nothing here
 * writes to the folder. "Hosts" are the machines on which `start --hosts` launched peers over ssh, and the "launcher" is the process that
 * did so.
 */

import { resolve } from 'node:path'
import { addCurves, type PeerRecord } from '../../daemon/host-records.ts'
import { decodeRecord } from '../../daemon/upgrade-record.ts'
import type { PeerStatus } from '../../observe/events.ts'
import type { RunRecord } from '../../observe/reports/run-record.ts'
import { hasRunFailed, isFarAhead, runFields, summaryOfHosts } from '../../observe/whole-run.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { hasEnded, type RunAt } from '../../ports/hosts.ts'
import type { HostAnswers } from '../../ports/ledger.ts'
import type { Storage } from '../../ports/storage.ts'
import type { RunSummary } from '../../ports/summary.ts'
import { chosenSummary } from '../../session/results/chosen-summary.ts'
import { listCheckpoints } from '../../store/checkpoints.ts'
import { launchedRows, loadAdvice } from '../../store/hosts.ts'
import { listRecords } from '../../store/records.ts'
import { GrapevineError } from '../../util/errors.ts'
import { commandLine } from '../../util/shell/command.ts'
import { describeFolder, type RunInFolder } from '../runs/description.ts'

/**
 * Loads the record of the run `id`, by default the most recently saved run, and returns it with the first digits of that run's id. Returns
 * null if the folder has no such record.
 */
export async function recordedRun(storage: Storage, id?: string): Promise<{ readonly run: string; readonly record: RunRecord } | null> {
  const [records, [saved]] = [await listRecords(storage), await listCheckpoints(storage)]
  const found = records.find(({ run }) => (id ?? saved?.run ?? run).startsWith(run))
  const bytes = found && (await storage.read(found.name))
  return bytes ? { run: found.run, record: decodeRecord(bytes) } : null
}

/**
 * The record to show, with the return curves of all peers added. If the launcher made under half the steps of the launched peer with the
 * most steps, a launched peer's record is used, and the peer is returned as `host`. A peer that still runs is preferred, unless it is far
 * behind.
 */
export function withHostCurves(own: RunRecord | null, hosts: readonly PeerRecord[]): { record: RunRecord | null; host: PeerRecord | null } {
  const stepsOf = (record: RunRecord | null) => record?.curves.points.at(-1)?.steps ?? 0
  const ranked = hosts.toSorted((a, b) => stepsOf(b.record) - stepsOf(a.record))
  const most = stepsOf(ranked[0]?.record ?? null)
  const host = ranked.find(({ isRunning, record }) => isRunning && !isFarAhead(most, stepsOf(record))) ?? ranked[0]
  if (host === undefined || !isFarAhead(most, stepsOf(own))) {
    if (own !== null) addCurves({ record: own, clockAheadSeconds: 0 }, hosts)
    return { record: own, host: null }
  }
  addCurves(
    host,
    ranked.filter((other) => other !== host),
  )
  return { record: host.record, host }
}

/**
 * The last recorded status of the folder's peer, with the present description of the whole run. Returns null if no status was recorded.
 * `typed` is the folder as the user typed it. Without `answers`, the hosts' stored answers apply.
 */
export async function statusOfRun(at: RunInFolder, typed: string, answers?: HostAnswers): Promise<PeerStatus | null> {
  const { storage, run, record } = at
  const recorded = record?.lastStatus?.status
  if (recorded === undefined) return null
  const [launched, wholeRun] = [await launchedRows(storage, run), await describeFolder(at, answers)]
  // The recorded status is old and no daemon receives the peers' heartbeats now, so only their hosts can say which are running.
  const peers = recorded.peers.map((peer) => (peer.state === 'alive' ? { ...peer, state: 'silent' as const } : peer))
  const whole = { ...recorded, peers, launched, stepsPerSecond: null, ...runFields(wholeRun, recorded.peer) }
  const ofHosts = summaryOfHosts(launched, wholeRun, launched.every(hasEnded), await exportAdvice(storage, run, typed))
  const isBehind = launched.some(({ steps = 0 }) => isFarAhead(steps, recorded.steps))
  const isOfHosts = ofHosts !== undefined && (isBehind || hasRunFailed(launched, recorded) || !recorded.summary)
  const summary = isOfHosts ? ofHosts : recorded.summary
  return summary ? { ...whole, summary: await chosenSummary({ path: at.folder, run }, summary) } : whole
}

/** The summary of a run as its data folder has it, or undefined if the folder has none or cannot be read. An empty `run` means the latest. */
export async function summaryOfFolder({ path, run }: RunAt): Promise<RunSummary | undefined> {
  const [folder, storage] = [resolve(path), folderStorage(resolve(path))]
  try {
    const found = await recordedRun(storage, run || undefined)
    return found === null ? undefined : (await statusOfRun({ folder, storage, ...found }, path))?.summary
  } catch (error) {
    if (error instanceof GrapevineError) return undefined
    throw error
  }
}

/** A sentence with the command that exports a run's best policy. `folder` is the path as the user typed it. */
export async function exportAdvice(storage: Storage, run: string | undefined, folder: string): Promise<string> {
  const flags = run === undefined ? null : await loadAdvice(storage, run, 'export')
  const command = commandLine(['export', folder], { out: 'policy.safetensors' })
  return `export the best policy${flags === null ? ", with the run's --env if that is a file" : ''}: ${command} ${flags ?? ''}`.trim()
}
