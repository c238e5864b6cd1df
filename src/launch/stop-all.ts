/**
 * `stop --all` stops the daemon of a data folder and the peers that it launched, whether or not that daemon still runs. It also fetches the
 * results of those peers. `stop --host` does the same for one host.
 */

import type { HostEvent } from '../observe/events.ts'
import { stopDaemon } from '../platform/node/control.ts'
import { findDaemon } from '../platform/node/data-folder.ts'
import { lockHolder } from '../platform/node/lock.ts'
import type { HostStatus } from '../ports/hosts.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { listed } from '../util/listed.ts'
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
  /** The names in `hosts` on which a peer was still running. */
  readonly running: readonly string[]
  readonly results: readonly HostStatus[]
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
  const left = context.record.hosts.map((host) => new LaunchedHost(host, context))
  await Promise.all(left.map((host) => host.stop()))
  const stopped = run.hosts.filter(({ known }) => !context.record.hosts.some(({ name }) => name === known.host.name))
  const results = await run.fetch(null, stopped)
  await asking
  const message = context.record.stillRunning(named ?? folder)
  if (message !== null) throw new GrapevineError('hosts_running', 'local', message)
  const hosts = before.hosts.map(({ name }) => name).sort()
  const running = hosts.filter((name) => left.find(({ host }) => host.name === name)?.wasRunning ?? true)
  return { folder, daemon, results, hosts, running }
}

/**
 * Stops the peers on one host and fetches their results. The other hosts and a launcher keep running. Throws `usage` for an unknown name,
 * and `hosts_running` if the peers could not be stopped.
 */
export async function stopHost(folder: string, name: string, ssh: SshOptions): Promise<Omit<StoppedAll, 'daemon'>> {
  let failure: string | null = null
  const emit = ({ state, message }: HostEvent) => {
    if (state === 'failed') failure = message
  }
  const context = { folder, record: await HostRecord.load(folder), ssh: new Ssh(ssh), emit }
  const run = await RunHosts.open(folder, '', context.ssh)
  const asked = run.hosts.find(({ known }) => known.host.name === name || (known.peers.length === 1 && known.peers[0]!.name === name))
  if (asked === undefined) {
    const names = run.hosts.map(({ known }) => known.host.name)
    const known = names.length === 0 ? 'it has no hosts' : `its hosts are ${listed(names)}`
    throw new GrapevineError('usage', 'local', `The run in ${folder} has no host ${name}; ${known}.`)
  }
  const host = new LaunchedHost(asked.known.host, context)
  await host.stop()
  if (failure !== null) throw new GrapevineError('hosts_running', 'local', `Host ${name}: ${failure}`)
  const results = (await run.fetch(null, [asked])).filter((hostStatus) => hostStatus.host === host.host.name)
  return { folder, results, hosts: [host.host.name], running: host.wasRunning ? [host.host.name] : [] }
}

async function defaultFolder(): Promise<string> {
  const folders = (await launchingFolders()).map(({ folder }) => folder)
  if (folders.length < 2) return folders[0] ?? findDaemon(null)
  const message = `${folders.length} data folders have launched peers; say which with ${flag('data-dir')}: ${folders.join(', ')}.`
  throw new GrapevineError('several_daemons', 'local', message, { folders })
}
