/**
 * Queries the hosts (the machines on which `--hosts` started peers) of one run of a data folder. Any command can use this, whether or not
 * the launcher, the process that started those peers, still runs. All hosts are queried in parallel, each over its own ssh login. A host
 * that fails gets a `problem` and keeps its stored state. A host whose final results have been fetched is not queried again.
 */
import { resolve } from 'node:path'
import type { PeerStatus } from '../../observe/events.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { type HostStatus, hasEnded } from '../../ports/hosts.ts'
import type { HostAnswers } from '../../ports/ledger.ts'
import type { Storage } from '../../ports/storage.ts'
import { isLocal, readHost } from '../../settings/machines/hosts.ts'
import { listCheckpoints } from '../../store/checkpoints.ts'
import { loadHosts, rowsOfHost, unaskedHost } from '../../store/hosts.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import { messageOf } from '../../util/errors.ts'
import { localLink } from '../local-link.ts'
import { HostRecord } from '../record.ts'
import type { Link, Ssh } from '../ssh.ts'
import { AskedHost } from './asked-host.ts'
import { hostsWithoutRun } from './upgrade-hosts.ts'

const IGNORED_NOTIFICATIONS = { ended: () => undefined, carry: () => undefined }

export class RunHosts {
  /** The first digits of the run's id. Empty if the folder has no such run. */
  readonly run: string
  readonly hosts: readonly AskedHost[]
  readonly #folder: string
  readonly #ssh: Ssh
  readonly #signal: AbortSignal

  private constructor(folder: string, run: string, hosts: readonly AskedHost[], ssh: Ssh, signal: AbortSignal) {
    this.run = run
    this.hosts = hosts
    this.#folder = folder
    this.#ssh = ssh
    this.#signal = signal
  }

  /**
   * Loads a run's hosts from the data folder at `path`. `digits` is a prefix of the run id; if empty, the most recently saved run is used.
   * Aborting `signal` closes the connections. Throws as `HostRecord.load` does.
   */
  static async open(
    path: string,
    digits: string,
    ssh: Ssh,
    signal = new AbortController().signal,
    storage: Storage = folderStorage(resolve(path)),
  ): Promise<RunHosts> {
    const folder = resolve(path)
    const [record, saved] = [await HostRecord.load(folder), await listCheckpoints(storage)]
    const run = saved.find((file) => file.run.startsWith(digitsOf(digits)))?.run
    if (run === undefined) return new RunHosts(folder, '', [], ssh, signal)
    const known = (await loadHosts(storage, run)).filter(({ host }) => 'value' in readHost(host))
    const others = hostsWithoutRun(record.hosts, known, run === saved[0]!.run)
    const all = [...known, ...others.map(unaskedHost)].sort((a, b) => a.host.name.localeCompare(b.host.name, 'en', { numeric: true }))
    return new RunHosts(
      folder,
      run,
      all.map((one) => new AskedHost(storage, run, record.ownerOn(one.host), one)),
      ssh,
      signal,
    )
  }

  /**
   * Returns the state of every host. `live` is the status of the local peer that uses the folder, or null if no such peer runs. A host
   * whose peers are all connected to that local peer needs no login.
   */
  async ask(live: PeerStatus | null = null): Promise<HostStatus[]> {
    await this.visit(this.#needingLogin(live))
    return this.hosts.map((host) => host.hostStatus())
  }

  /** Like `ask`, but also copies the results of `hosts` into the data folder. */
  async fetch(live: PeerStatus | null = null, hosts = this.hosts): Promise<HostStatus[]> {
    await this.visit(
      this.#needingLogin(live).filter((host) => hosts.includes(host)),
      (host, link) => host.fetch(link),
    )
    return this.hosts.map((host) => host.hostStatus(true))
  }

  /** Logs in to each of `hosts`, updates its state, runs `work`, and disconnects. Never rejects. */
  async visit(hosts: readonly AskedHost[], work?: (host: AskedHost, link: Link) => Promise<void>): Promise<void> {
    const one = async (asked: AskedHost) => {
      const { host } = asked.known
      const signal = AbortSignal.any([this.#signal])
      let link: Link | undefined
      const hangUp = () => link?.close()
      signal.addEventListener('abort', hangUp)
      try {
        link = isLocal(host) ? localLink(this.#folder, IGNORED_NOTIFICATIONS) : await this.#ssh.connect(host, IGNORED_NOTIFICATIONS, signal)
        await Promise.all([asked.ask(link), asked.askLedger(link)])
        await work?.(asked, link)
        asked.problem = null
      } catch (error) {
        asked.ledger = null
        asked.problem = messageOf(error).replace(/\.$/, '')
      }
      signal.removeEventListener('abort', hangUp)
      // Ignore a failure to save, so that the answer is still usable if the folder is read-only.
      await Promise.allSettled([asked.save(), hangUp()])
    }
    await Promise.all(hosts.map(one))
  }

  /** The hosts' last answers, in which a host that did not answer this process says nothing about the state of its peers. */
  answers(): HostAnswers {
    const rows = this.hosts.flatMap(({ known, problem }) =>
      rowsOfHost(known).map((row) => (problem === null || hasEnded(row) ? row : { ...row, state: 'starting' as const })),
    )
    return { rows, ledgers: this.hosts.flatMap(({ ledger }) => ledger ?? []) }
  }

  #needingLogin(live: PeerStatus | null): readonly AskedHost[] {
    const heard = new Map(live?.peers.filter(({ state, connected }) => state === 'alive' && connected).map((peer) => [peer.id, peer]))
    return this.hosts.filter((host) => {
      const { peers, isFinal } = host.known
      if (isFinal) return false
      if (peers.length === 0 || peers.some((peer) => hasEnded(peer) || peer.state === 'frozen' || !heard.has(peer.id ?? ''))) return true
      const now = peers.map((peer) => {
        const { steps, returnMean } = heard.get(peer.id!)!
        return { ...peer, steps: steps ?? peer.steps, returnMean }
      })
      host.known = { ...host.known, peers: now }
      return false
    })
  }
}
