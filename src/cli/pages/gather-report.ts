/**
 * Gathers the contents of a report from a path. The path may be a data folder (even of a running peer) with a run's record and checkpoints,
 * a single checkpoint, or an exported policy. Parts that are unavailable are listed in `missing`.
 */

import { randomUUID } from 'node:crypto'
import { stat } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { loadHostRecords, type PeerRecord, secondsOn } from '../../daemon/host-records.ts'
import { decodeRecord } from '../../daemon/upgrade-record.ts'
import { withSeals } from '../../envs/identity/privacy/arguments.ts'
import { withoutSampleValues } from '../../envs/identity/privacy/text.ts'
import { STATISTICS } from '../../learn/statistics.ts'
import type { RunRecord } from '../../observe/reports/run-record.ts'
import type { PeerHistory, ReplicaFacts, ReportedCheckpoint, RunReport } from '../../observe/reports/run-report.ts'
import { currentManifest } from '../../peer/joining/stored-run.ts'
import { readTensorFile } from '../../platform/node/bounded-file.ts'
import { withTilde } from '../../platform/node/data-folder.ts'
import { isHeld } from '../../platform/node/lock.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { RunAt } from '../../ports/hosts.ts'
import { hasEnded } from '../../ports/hosts.ts'
import type { Storage } from '../../ports/storage.ts'
import { checkpointAt, isExport, loadSavedPolicy } from '../../saved/saved-policy.ts'
import type { Checkpoint } from '../../store/checkpoint-file.ts'
import { bestName, listCheckpoints, type ReadCheckpoint, readCheckpoint } from '../../store/checkpoints.ts'
import { fetchedName, launchedPeers } from '../../store/hosts.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import { listRecords } from '../../store/records.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import { decodeManifest, type Manifest } from '../../wire/manifest.ts'
import { describeFolder } from '../runs/description.ts'
import { statusOfRun, withHostCurves } from './recorded-run.ts'

/** All runs of one page are sealed with the same salt, so that equal private arguments show as equal. */
const OCCASION = randomUUID()

/** Reads everything that the report of one run shows. Fails with `path`, `no_run`, `bad_checkpoint` or `bad_policy`. */
export async function gatherReport({ path, run }: RunAt, version: string): Promise<RunReport> {
  const found = await stat(path).catch(() => null)
  if (found === null) {
    throw new GrapevineError('path', 'local', `There is nothing at ${resolve(path)}; name a data folder, a checkpoint or an export.`)
  }
  const made = { path: withTilde(resolve(path)), version, unixSeconds: systemClock.unixSeconds(), meanings: meanings() }
  const gathered = found.isDirectory() ? await ofFolder(resolve(path), run) : await ofFile(path)
  return { ...gathered, manifest: withSeals(gathered.manifest as Partial<Manifest>, OCCASION), ...made }
}

type Gathered = Omit<RunReport, 'path' | 'version' | 'unixSeconds' | 'meanings'>

async function ofFolder(folder: string, chosen: string): Promise<Gathered> {
  const storage = folderStorage(folder)
  const [records, saved] = [await listRecords(storage), await listCheckpoints(storage)]
  const latest = saved[0]?.run ?? records[0]?.run
  const run = chosen === '' ? latest : digitsOf(chosen)
  if (run === undefined) {
    throw new GrapevineError(
      'no_run',
      'local',
      `There is no run in ${folder} to report on; name the data folder of one that has trained.`,
      { folder },
    )
  }
  const { record: own, problem } = await readRecord(storage, records.find((one) => one.run === run)?.name)
  const hosts = await loadHostRecords(storage, run)
  const { record, host } = withHostCurves(own, hosts)
  if (host !== null) host.record.trouble.splice(0, Infinity, ...(own?.trouble ?? []), ...shareable(host.record.trouble))
  const status = await statusOfRun({ folder, storage, run, record: own }, withTilde(folder))
  const files = [...saved.filter((one) => one.run === run).map(({ name }) => name), bestName(run)]
  const read = await Promise.all(files.map(async (name) => ({ name, ...(await readCheckpoint(storage, name, run)) })))
  const there = read.filter(({ missing }) => !missing)
  const checkpoints = there.map((one) => reportedCheckpoint(one.name, one))
  const newest = there.find(({ checkpoint }) => checkpoint !== null)?.checkpoint ?? null
  const manifest = newest === null ? record?.run?.manifest : currentManifest(newest)
  if (manifest === undefined) {
    throw new GrapevineError(
      'no_run',
      'local',
      `Nothing of the run in ${folder} can be read: ${problem ?? checkpoints[0]?.problem ?? 'it is empty'}.`,
      {
        folder,
      },
    )
  }
  const missing = []
  if (record === null) missing.push(`There are no curves, events or peers: ${problem ?? 'the data folder has no record of this run'}.`)
  if (newest === null) missing.push('There is no whole checkpoint of this run.')
  if (host !== null) missing.push(`The launcher trained less than its hosts, so "this peer" is peer ${host.name}.`)
  const ofHost = host && (await readCheckpoint(storage, fetchedName(run, host.id, 'newest'), run)).checkpoint
  const running = (run === latest && (await isHeld(folder))) || !(await launchedPeers(storage, run)).every(hasEnded)
  if (running) missing.push('It is still running: the page shows it as it was when the page was made.')
  return {
    ...naming(manifest),
    running,
    ...shareable({ summary: status?.summary }),
    wholeRun: status?.wholeRun ?? (await describeFolder({ folder, storage, run, record: own })),
    replica: replicaOf(run, ofHost ?? newest, record),
    record,
    others: othersOf(own, hosts, host),
    checkpoints,
    manifest,
    settings: shareable(own?.run?.settings ?? null),
    missing,
  }
}

/** The records besides the one that the report shows, which is that of the `shown` host, or else the folder's `own`. */
function othersOf(own: RunRecord | null, hosts: readonly PeerRecord[], shown: PeerRecord | null): PeerHistory[] {
  const launcher = own && { id: own.run?.peer ?? '', name: own.lastStatus?.status.peerName, record: own, clockAheadSeconds: 0 }
  const main = shown ?? launcher
  if (main === null) return []
  return [...(launcher ? [launcher] : []), ...hosts]
    .filter((peer) => peer !== main)
    .map((peer) => ({ id: peer.id, name: peer.name, record: peer.record, secondsOf: (seconds) => secondsOn(main, peer, seconds) }))
}

async function readRecord(storage: Storage, name: string | undefined): Promise<{ record: RunRecord | null; problem: string | null }> {
  if (name === undefined) return { record: null, problem: null }
  try {
    const bytes = await storage.read(name)
    if (bytes === null) return { record: null, problem: null }
    const record = decodeRecord(bytes)
    record.trouble.splice(0, record.trouble.length, ...shareable(record.trouble))
    return record.lives.length === 0 ? { record: null, problem: `${name} is damaged` } : { record, problem: null }
  } catch (error) {
    return { record: null, problem: messageOf(error) }
  }
}

function reportedCheckpoint(name: string, { problem, checkpoint, size }: ReadCheckpoint): ReportedCheckpoint {
  return { name: basename(name), best: basename(name).startsWith('best-'), problem, facts: checkpoint?.facts ?? null, bytes: size }
}

/** Gathers a report from one file, which is either an exported policy or a checkpoint. */
async function ofFile(path: string): Promise<Gathered> {
  const bytes = await readTensorFile(path)
  const alone = { running: false, record: null, settings: null }
  if (isExport(bytes)) {
    const { environment, wrappers, algorithm, network, run, version, steps, returnMean } = (await loadSavedPolicy(path)).facts
    const manifest = { environment, wrappers, algorithm: { id: algorithm }, network }
    const replica = { run, peer: null, steps, updates: null, version, returnMean }
    return { ...alone, ...naming(manifest), replica, checkpoints: [], manifest, missing: [missingRecordsNote('an exported policy')] }
  }
  const checkpoint = checkpointAt(path, bytes)
  const { facts } = checkpoint
  const manifest = decodeManifest(checkpoint.manifestBytes)
  const replica = replicaOf(facts.run, checkpoint, null)
  return {
    ...alone,
    ...naming(manifest),
    replica,
    checkpoints: [{ name: basename(path), best: false, problem: null, facts, bytes: bytes.length }],
    manifest,
    missing: [missingRecordsNote('one checkpoint')],
  }
}

function missingRecordsNote(what: string): string {
  return `This is ${what}: it has no curves, events, peers or settings. A report on the data folder that it came from has them.`
}

function replicaOf(run: string, newest: Checkpoint | null, record: RunRecord | null): ReplicaFacts {
  if (newest !== null) {
    const { run: id, peer, steps, updates, version, returnMean } = newest.facts
    return { run: id, peer, steps, updates, version, returnMean }
  }
  const status = record?.lastStatus?.status
  return {
    run: record?.run?.run ?? run,
    peer: record?.run?.peer ?? null,
    steps: status?.steps ?? 0,
    updates: status?.updates ?? null,
    version: status?.updates ?? 0,
    returnMean: status?.returnMean ?? null,
  }
}

function naming(manifest: unknown): { title: string; name: string | null } {
  const { environment, algorithm, program, name } = manifest as {
    readonly environment?: { readonly id?: string }
    readonly algorithm?: { readonly id?: string }
    readonly program?: { readonly task?: string }
    readonly name?: string
  }
  const task = program?.task ?? environment?.id
  const learner = program === undefined ? (algorithm?.id ?? 'an algorithm that is not known') : 'a program'
  return { title: `${task ?? 'a run'} with ${learner}`, name: name === task ? null : (name ?? null) }
}

/** Takes out of all strings what a mailed page must not reveal: the user's home folder, and values from the run's sample. */
function shareable<T>(value: T): T {
  return JSON.parse(JSON.stringify(value), (_, inner) => (typeof inner === 'string' ? withoutSampleValues(withTilde(inner)) : inner))
}

function meanings(): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(STATISTICS).map(([name, { meaning, unit }]) => [
      name,
      `${meaning[0]!.toUpperCase()}${meaning.slice(1)}${unit === '1' ? '' : ` (${unit})`}.`,
    ]),
  )
}
