/** Finds the hosts of a data folder's run, and fetches their results. The ssh code is not loaded for a folder without hosts. */

import { resolve } from 'node:path'
import type { PeerStatus } from '../../observe/events.ts'
import { askDaemon } from '../../platform/node/control.ts'
import type { FetchedHosts, RunAt } from '../../ports/hosts.ts'
import type { Storage } from '../../ports/storage.ts'
import { hasLaunched } from '../record.ts'
import type { SshOptions } from '../ssh.ts'
import type { RunHosts } from './run-hosts.ts'

/** The run's hosts, or null if it has none. Their answers are saved in `storage` if that is given, and otherwise in the data folder. */
export async function openHosts({ path, run }: RunAt, ssh: SshOptions, signal?: AbortSignal, storage?: Storage): Promise<RunHosts | null> {
  if (!hasLaunched(path)) return null
  const [{ RunHosts }, { Ssh }] = await Promise.all([import('./run-hosts.ts'), import('../ssh.ts')])
  const found = await RunHosts.open(path, run, new Ssh(ssh), signal, storage)
  return found.hosts.length === 0 ? null : found
}

/** The status of the folder's daemon, or null if no daemon of this run answers. */
export async function liveStatusOf({ path, run }: RunAt): Promise<PeerStatus | null> {
  const status = (await askDaemon(resolve(path), 'status').catch(() => null)) as PeerStatus | null
  return status?.run.startsWith(run) ? status : null
}

/**
 * Fetches the hosts' results into the data folder. If the launcher (the process started with `--hosts`) is running and also trains, hosts
 * whose peers are all connected to the launcher are skipped.
 */
export async function fetchHosts(at: RunAt, ssh: SshOptions = { command: process.env.GRAPEVINE_SSH }): Promise<FetchedHosts> {
  const run = await openHosts(at, ssh)
  if (run === null) return { hosts: [], current: new Map() }
  const live = await liveStatusOf(at)
  const hosts = await run.fetch(live?.observing === true ? null : live)
  const current = run.hosts.filter(({ isFetched, known }) => isFetched || known.isFinal)
  return { hosts, current: new Map(current.flatMap(({ known, isFetched }) => known.peers.map(({ id }) => [id ?? '', isFetched]))) }
}
