/** The part of a job's process that checks whether its environment is still the one with which the comparison began. */
import { existsSync, realpathSync } from 'node:fs'
import { delimiter } from 'node:path'
import { loadOwnModule } from '../../../envs/loading/own-module.ts'
import { findEnvironment } from '../../../envs/registry.ts'
import type { Play } from '../../../envs/rehearsal/sample/play.ts'
import type { Found } from '../../../envs/rehearsal/sample/trials.ts'
import type { Io } from '../../../session/io.ts'
import { environmentOptionsOf, type Placed } from '../../../sim/compare/cell.ts'
import { type Named, playerOf, replayed } from './sample.ts'

export interface TaskCheck extends Named {
  readonly sample: Play | null
  /** Whether the job does its work even if the environment differs from the sample. */
  readonly isAccepted: boolean
  /** Set if the job runs in the copy of start-copy.ts: its working directory, and the folders to put on PYTHONPATH. */
  readonly copy?: { readonly cwd: string; readonly importRoots: readonly string[] }
}

/** What a job writes into its folder. */
export interface Checked<Result> {
  /** Absent if the environment differed before the work began. */
  readonly result?: Result
  readonly difference?: Found
  /** For a job in the copy, the real paths of the files and folders that its environment uses. */
  readonly used?: readonly string[]
}

interface Checking {
  readonly check?: TaskCheck | undefined
  readonly cell: Placed
  readonly folder: string
}

/** Plays the sample before and after `work`. Resolves with null if the job was stopped. */
export async function checked<Result>(
  { check, cell, folder }: Checking,
  io: Io,
  work: () => Promise<Result | null>,
): Promise<Checked<Result> | null> {
  if (check?.copy !== undefined) enter(check.copy)
  const leaving = new AbortController()
  const differs = async (): Promise<Found | undefined> => {
    if (!check?.sample) return undefined
    const release = io.onLeave(() => leaving.abort())
    const found = await replayed(playerOf(check, cell, folder, leaving.signal), check.sample).finally(release)
    return typeof found === 'string' ? undefined : found
  }
  const before = await differs()
  if (before !== undefined && !check!.isAccepted) return { difference: before }
  const result = leaving.signal.aborted ? null : await work()
  if (result === null) return null
  const difference = before ?? (await differs())
  if (leaving.signal.aborted) return null
  return { result, ...(difference && { difference }), ...(check?.copy && { used: await usedBy(cell) }) }
}

function enter({ cwd, importRoots }: NonNullable<TaskCheck['copy']>): void {
  process.chdir(cwd)
  process.env.PWD = cwd
  if (importRoots.length > 0) process.env.PYTHONPATH = [...importRoots, process.env.PYTHONPATH ?? []].flat().join(delimiter)
}

async function usedBy(cell: Placed): Promise<string[]> {
  const options = environmentOptionsOf(cell)
  const used = findEnvironment((await loadOwnModule(cell.env, options)).id, options).files?.used(options)
  const paths = used ? [...used.modules.map(({ path }) => path), ...used.opened, ...(used.listed ?? [])] : []
  return paths.filter((path) => existsSync(path)).map((path) => realpathSync(path))
}
