/**
 * `stop --all` stops the daemon of a data folder and the peers that it launched, whether or not that daemon still runs. It also fetches the
 * results of those peers. `stop --host` does the same for some hosts.
 */

import type { HostEvent } from '../observe/events.ts'
import { stopDaemon } from '../platform/node/control.ts'
import { findDaemon } from '../platform/node/data-folder.ts'
import { lockHolder } from '../platform/node/lock.ts'
import type { HostStatus } from '../ports/hosts.ts'
import { readHosts } from '../settings/machines/hosts.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError, usageError } from '../util/errors.ts'
import { listed } from '../util/listed.ts'
import type { AskedHost } from './asking/asked-host.ts'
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
 * Stops the folder's daemon and all peers that it launched. `emit` gets the events of each host that needed a login. Throws `hosts_running`
 * if a host's peers could not be stopped, and passes on the errors of `stopDaemon`.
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
 * Removes the hosts in `list`, which is written as for `--hosts`, from the run: stops their peers and fetches their results. The other
 * hosts and a launcher keep running. Throws `usage` for an unknown name before any peer is stopped, and `hosts_running` if some peers could
 * not be stopped.
 */
export async function stopHosts(folder: string, list: string, ssh: SshOptions): Promise<Omit<StoppedAll, 'daemon'>> {
  const failures: string[] = []
  const emit = ({ host, state, message }: HostEvent) => {
    if (state === 'failed') failures.push(`Host ${host}: ${message}`)
  }
  const context = { folder, record: await HostRecord.load(folder), ssh: new Ssh(ssh), emit }
  const run = await RunHosts.open(folder, '', context.ssh)
  const asked = hostsNamed(list, run.hosts, folder)
  // Mark the hosts as removed first, so that a launcher that is just reconnecting to them starts no peer there.
  for (const host of asked) await host.giveBack()
  const launched = asked.map(({ known }) => new LaunchedHost(known.host, context))
  await Promise.all(launched.map((host) => host.stop()))
  const stopped = asked.filter(({ known }) => !context.record.hosts.some(({ name }) => name === known.host.name))
  const hosts = launched.map(({ host }) => host.name)
  const results = (await run.fetch(null, stopped)).filter(({ host }) => hosts.includes(host))
  if (failures.length > 0) throw new GrapevineError('hosts_running', 'local', failures.join('. '))
  return { folder, results, hosts, running: hosts.filter((_, i) => launched[i]!.wasRunning) }
}

/** Finds the hosts that `list` names. A host with a single peer can also be named by that peer's name. */
function hostsNamed(list: string, hosts: readonly AskedHost[], folder: string): AskedHost[] {
  const find = (name: string) =>
    hosts.find(({ known }) => known.host.name === name || (known.peers.length === 1 && known.peers[0]!.name === name))
  const read = find(list) === undefined ? readHosts(list) : { value: [{ name: list }] }
  if ('fault' in read) throw usageError(`--host ${read.fault}.`)
  const unknown = read.value.find(({ name }) => find(name) === undefined)
  if (unknown === undefined) return [...new Set(read.value.map(({ name }) => find(name)!))]
  const names = hosts.length === 0 ? 'it has no hosts' : `its hosts are ${listed(hosts.map(({ known }) => known.host.name))}`
  throw usageError(`The run in ${folder} has no host ${unknown.name}; ${names}.`)
}

async function defaultFolder(): Promise<string> {
  const folders = (await launchingFolders()).map(({ folder }) => folder)
  if (folders.length < 2) return folders[0] ?? findDaemon(null)
  const message = `${folders.length} data folders have launched peers; say which with ${flag('data-dir')}: ${folders.join(', ')}.`
  throw new GrapevineError('several_daemons', 'local', message, { folders })
}
