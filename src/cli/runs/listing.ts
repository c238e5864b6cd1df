/**
 * Lists the runs in data folders. Only the checkpoints' headers are read, so large networks do not slow the listing down. It writes
 * nothing, asks no daemon, and never rejects: a folder or run that cannot be read is listed as a problem.
 */

import { readdir, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { readTensorMetadata } from '../../platform/node/bounded-file.ts'
import { homeFolder } from '../../platform/node/data-folder.ts'
import { isHeld } from '../../platform/node/lock.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { HostStatus, RunState } from '../../ports/hosts.ts'
import type { RunSummary } from '../../ports/summary.ts'
import { type CheckpointHeader, checkpointHeader } from '../../store/checkpoint-file.ts'
import { bestName, listCheckpoints, scoreOf } from '../../store/checkpoints.ts'
import { listRecords } from '../../store/records.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { algorithmOf, decodeManifest, type RunManifest, taskOf } from '../../wire/manifest.ts'

/** One run in one data folder. A run with several peers on this machine is listed once for each peer. */
export interface ListedRun {
  /** The run id in hex. */
  readonly run: string
  readonly name: string
  readonly environment: string
  readonly algorithm: string
  /** When the run was last saved, in ISO 8601. */
  readonly date: string
  /** The steps of this folder's peer. */
  readonly steps: number
  /**
   * The steps of all peers together, the number of peers that made steps, and the training time if it is known. Only `grapevine runs` fills
   * in these three fields.
   */
  readonly totalSteps?: number
  readonly peers?: number
  readonly seconds?: number | null
  /** The return of the policy that `eval` would use, or null if no episode has ended. */
  readonly bestReturn: number | null
  /** What the run's summary says about that return. Only `grapevine runs` fills in these fields, and only for a run with a summary. */
  readonly returnSource?: RunSummary['source']
  readonly returnEpisodes?: number
  readonly returnStd?: number | null
  readonly running: boolean
  /** True if this folder's peer joined the run instead of creating it. */
  readonly joined: boolean
  /** The folder's absolute path. */
  readonly folder: string
  /** Present only if the machines of `--hosts` were queried (see ../hosts/runs.ts). */
  readonly hosts?: readonly HostStatus[]
  /** The state of the whole run. Present only together with `hosts`. */
  readonly state?: RunState
}

export interface Problem {
  readonly folder: string
  /** The id prefix of the run that cannot be read, or null if the whole folder cannot be read. */
  readonly run: string | null
  readonly problem: string
}

export interface Listing {
  /** The runs, most recent first. */
  readonly runs: readonly ListedRun[]
  readonly problems: readonly Problem[]
}

/** The folder in which the command line and Python's `train` create data folders by default. */
export function defaultPlace(): string {
  return join(homeFolder(), '.grapevine')
}

/**
 * Lists the runs in `paths`, which are data folders, or folders that contain data folders. If `paths` is empty, `defaultPlace()` and the
 * working directory are searched, and finding nothing there is not reported as a problem.
 */
export async function listRuns(paths: readonly string[]): Promise<Listing> {
  const places = paths.length === 0 ? [defaultPlace(), resolve()] : paths.map((path) => resolve(path))
  const runs: ListedRun[] = []
  const problems: Problem[] = []
  const seen = new Set<string>()
  for (const place of places) {
    const folders = await dataFoldersAt(place)
    if (folders.length === 0 && paths.length > 0) problems.push({ folder: place, run: null, problem: await whyNoRun(place) })
    for (const folder of folders) {
      if (seen.has(folder)) continue
      seen.add(folder)
      const found = await runsIn(folder).catch((error: unknown) => [{ folder, run: null, problem: reasonOf(error) }])
      for (const one of found) {
        if (!('problem' in one)) runs.push(one)
        // An unreadable folder in the working folder is not reported, because it may have nothing to do with Grapevine.
        else if (one.run !== null || paths.length > 0 || place === defaultPlace()) problems.push(one)
      }
    }
  }
  return { runs: runs.sort((a, b) => b.date.localeCompare(a.date)), problems }
}

/** Returns `place` if it is a data folder, otherwise the data folders directly inside it. */
export async function dataFoldersAt(place: string): Promise<string[]> {
  if (await isDataFolder(place)) return [place]
  const inside = (await readdir(place).catch(() => [])).sort().map((name) => join(place, name))
  const verdicts = await Promise.all(inside.map(isDataFolder))
  return inside.filter((_, i) => verdicts[i])
}

/**
 * Whether `path` is a data folder, judged by the names of its files, because other tools also have checkpoint folders. A folder that cannot
 * be listed counts as a data folder, so that its error is reported later.
 */
async function isDataFolder(path: string): Promise<boolean> {
  const storage = folderStorage(path)
  try {
    return (await listCheckpoints(storage)).length + (await listRecords(storage)).length > 0
  } catch (error) {
    return !reasonOf(error).startsWith('ENOTDIR')
  }
}

async function whyNoRun(place: string): Promise<string> {
  const found = await stat(place).catch(() => null)
  if (found === null) return 'there is no such folder'
  return found.isDirectory() ? 'it holds no run' : 'it is a file, not a data folder'
}

/** Lists a folder's runs, most recently saved first. Only that first run can be running, because a daemon saves its run when it starts. */
async function runsIn(folder: string): Promise<(ListedRun | Problem)[]> {
  const storage = folderStorage(folder)
  const [saved, records, held] = await Promise.all([listCheckpoints(storage), listRecords(storage), isHeld(folder)])
  const found: (ListedRun | Problem)[] = []
  for (const run of new Set([...saved, ...records].map((file) => file.run))) {
    const names = saved.filter((file) => file.run === run).map(({ name }) => name)
    try {
      const listed = await summary(folder, run, names)
      const isRunning = held && run === saved[0]?.run
      found.push(isRunning ? await whileRunning(listed) : listed)
    } catch (error) {
      found.push({ folder, run, problem: reasonOf(error) })
    }
  }
  return found
}

/**
 * Summarises a run from its newest readable checkpoint. The third argument lists the checkpoints, newest first. If no checkpoint can be
 * read, throws the error of the oldest.
 */
async function summary(folder: string, run: string, [name, ...older]: readonly string[]): Promise<ListedRun> {
  if (name === undefined) throw new Error('it has not been saved yet, or its checkpoints were removed')
  let newest: CheckpointHeader
  let manifest: RunManifest
  try {
    newest = await headerAt(join(folder, name), run)
    manifest = decodeManifest(newest.manifestBytes)
  } catch (error) {
    if (older.length === 0) throw error
    return summary(folder, run, older)
  }
  const { facts } = newest
  const best = await headerAt(join(folder, bestName(run)), run).catch(() => null)
  return {
    run: facts.run,
    name: manifest.name,
    environment: taskOf(manifest),
    algorithm: algorithmOf(manifest),
    date: new Date(facts.savedAtUnixSeconds * 1_000).toISOString(),
    steps: facts.steps,
    bestReturn: best === null ? facts.returnMean : scoreOf(best.facts),
    running: false,
    joined: facts.joined === true,
    folder,
  }
}

async function headerAt(path: string, run: string): Promise<CheckpointHeader> {
  const header = checkpointHeader(await readTensorMetadata(path))
  if (!header.facts.run.startsWith(run)) throw new Error('its checkpoint is of another run than its name says')
  return header
}

/**
 * Updates the row of a running run from the run's record (the file of curves and events), which is at most two seconds old. The last
 * checkpoint may be a minute old.
 */
async function whileRunning(listed: ListedRun): Promise<ListedRun> {
  const { recordedRun } = await import('../pages/recorded-run.ts')
  const recorded = await recordedRun(folderStorage(listed.folder), listed.run).catch(() => null)
  const last = recorded?.record.curves.points.at(-1)
  const returns = [listed.bestReturn, last?.returnMean].flatMap((value) => value ?? [])
  const bestReturn = returns.length === 0 ? null : Math.max(...returns)
  return { ...listed, running: true, steps: Math.max(listed.steps, last?.steps ?? 0), bestReturn }
}

function reasonOf(error: unknown): string {
  if (!(error instanceof GrapevineError)) return messageOf(error)
  const { problem, reason } = error.data
  return problem === undefined ? String(reason ?? error.message.replace(/\.$/, '')) : `its checkpoints are damaged (${problem})`
}
