/**
 * Lets a command that takes a data folder cover the whole run, including its hosts. "Hosts" are the machines on which `start --hosts`
 * launched peers over ssh, and the "launcher" is the process that did so. The ssh code is not loaded for a folder without hosts.
 */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { fetchHosts, openHosts } from '../../launch/asking/folder-hosts.ts'
import type { RunHosts } from '../../launch/asking/run-hosts.ts'
import { terminalSafe } from '../../observe/format.ts'
import { missingLines, missingOf } from '../../observe/terminal/host-status.ts'
import { defaultFolders, findDaemon } from '../../platform/node/data-folder.ts'
import type { FetchHosts, HostStatus, RunAt } from '../../ports/hosts.ts'
import type { Storage } from '../../ports/storage.ts'
import { type Io, sshOptions } from '../../session/io.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

/** Calls `openHosts` with the ssh options of this command. Resolves with null if the run has no hosts. */
export function hostsOf(at: RunAt, io: Io, signal?: AbortSignal, storage?: Storage): Promise<RunHosts | null> {
  return openHosts(at, sshOptions(io), signal, storage)
}

/** Returns a function that calls `fetchHosts` with the ssh options of this command. */
export function hostFetcher(io: Io): FetchHosts {
  return (at) => fetchHosts(at, sshOptions(io))
}

export function tellProblems(hosts: readonly HostStatus[], io: Pick<Io, 'err'>): void {
  for (const { host, problem } of missingOf(hosts)) io.err.write(`grapevine: ${terminalSafe(`host ${host}: ${problem}`)}\n`)
}

/** What to add to a command's output if some hosts could not be reached: a field for its JSON, and a last line for its text. */
export function missingHostsNote(hosts: readonly HostStatus[] = []): { readonly json: object; readonly text: string } {
  const missingHosts = missingOf(hosts).map(({ host, problem, ageSeconds }) => ({ host, problem, ageSeconds }))
  return missingHosts.length === 0 ? { json: {}, text: '' } : { json: { missingHosts }, text: `${missingLines(hosts)[0]}\n` }
}

/**
 * Finds the data folder that a command applies to. In order of preference, that is the folder `named`, the default folder with a running
 * daemon, the default folder whose hosts are training, and the most recently saved default folder with hosts. Throws as `findDaemon` does.
 */
export async function runFolder(named: string | null, io: Io): Promise<string> {
  try {
    return await findDaemon(named)
  } catch (error) {
    const all = error instanceof GrapevineError && error.code === 'no_daemon' ? await defaultFolders() : []
    const opened = await Promise.all(all.map(async (path) => ({ path, run: await hostsOf({ path, run: '' }, io) })))
    const found = opened.flatMap(({ path, run }) => (run === null ? [] : { path, run }))
    if (found.length === 0) throw error
    if (found.length > 1) await Promise.all(found.map(({ run }) => run.ask()))
    const folders = found.filter(({ run }) => run.hosts.some(({ isActive }) => isActive)).map(({ path }) => path)
    const message = `The hosts of ${folders.length} data folders are training; say which with ${flag('data-dir')}: ${folders.join(', ')}.`
    if (folders.length > 1) throw new GrapevineError('several_daemons', 'local', message, { folders })
    const savedMs = await Promise.all(found.map(async ({ path }) => (await stat(join(path, 'checkpoints'))).mtimeMs))
    return folders[0] ?? found[savedMs.indexOf(Math.max(...savedMs))]!.path
  }
}
