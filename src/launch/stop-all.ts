/**
 * `stop --all` stops the daemon of a data folder and the peers that it launched, whether or not that daemon still runs. It also fetches the
 * results of those peers.
 */

import type { HostEvent } from '../observe/events.ts'
import { stopDaemon } from '../platform/node/control.ts'
import { findDaemon } from '../platform/node/data-folder.ts'
import { lockHolder } from '../platform/node/lock.ts'
import type { HostStanding } from '../ports/hosts.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { RunHosts } from './asking/run-hosts.ts'
import { LaunchedHost } from './launched-host.ts'
import { HOSTS_STOP_MS } from './limits.ts'
import { HostRecord, hasLaunched, launchingFolders } from './record.ts'
import { Ssh, type SshOptions } from './ssh.ts'

export interface StoppedAll {
  readonly folder: string
  /** Whether a daemon ran in the folder. */
  readonly daemon: boolean
  /** The names of the hosts whose peers are now stopped. */
  readonly hosts: readonly string[]
  readonly results: readonly HostStanding[]
}

/**
 * `emit` gets the events of each host that needed a login. Throws `hosts_running` if a host's peers could not be stopped, and passes on the
 * errors of `stopDaemon`.
 */
export async function stopAll(named: string | null, ssh: SshOptions, emit: (event: HostEvent) => void): Promise<StoppedAll> {
  const folder = named === null ? await defaultFolder() : await findDaemon(named)
  const before = await HostRecord.load(folder)
  const daemon = (await lockHolder(folder)) !== null
  // A launcher stops its peers itself, over its open connections. If it does not answer, carry on and stop them from here.
  const asking = daemon || !hasLaunched(folder) ? stopDaemon(folder, { all: true, extraMs: HOSTS_STOP_MS }) : Promise.resolve()
  await asking.catch(() => undefined)
  const context = { folder, record: await HostRecord.load(folder), ssh: new Ssh(ssh), emit }
  const run = await RunHosts.open(folder, '', context.ssh)
  await Promise.all(context.record.hosts.map((host) => new LaunchedHost(host, context).stop()))
  const stopped = run.hosts.filter(({ known }) => !context.record.hosts.some(({ name }) => name === known.host.name))
  const results = await run.fetch(null, stopped)
  await asking
  const message = context.record.stillRunning(named ?? folder)
  if (message !== null) throw new GrapevineError('hosts_running', 'local', message)
  return { folder, daemon, results, hosts: before.hosts.map(({ name }) => name).sort() }
}

async function defaultFolder(): Promise<string> {
  const folders = (await launchingFolders()).map(({ folder }) => folder)
  if (folders.length < 2) return folders[0] ?? findDaemon(null)
  const message = `${folders.length} data folders have launched peers; say which with ${flag('data-dir')}: ${folders.join(', ')}.`
  throw new GrapevineError('several_daemons', 'local', message, { folders })
}
