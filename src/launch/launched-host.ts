/**
 * The launcher is the process that the user started with `--hosts`. This module is the launcher's side of one host: it prepares the host
 * (connect, copy, check), and starts and stops the host's peers, all over one connection. No method throws. Every failure becomes one
 * `host` event with the cause and the fix.
 */

import { createReadStream } from 'node:fs'
import { posix, resolve } from 'node:path'
import { followAttributes } from '../daemon/attributes.ts'
import { declaredSingle } from '../envs/host/life/single.ts'
import { POSIX_PYTHON } from '../envs/python/command.ts'
import type { HostEvent } from '../observe/events.ts'
import { compact, plural } from '../observe/format.ts'
import { folderStorage } from '../platform/node/storage.ts'
import { type Failure, type HostRow, hasEnded, KILLED } from '../ports/hosts.ts'
import { MAX_NAME_LENGTH } from '../settings/limits.ts'
import { coresOfEach, type Host, isLocal } from '../settings/machines/hosts.ts'
import { loadDeadline } from '../store/deadline.ts'
import { isLoopback, peerOf } from '../util/addresses/address.ts'
import { messageOf } from '../util/errors.ts'
import { isLeaving } from '../util/findings/apply.ts'
import { systemClock } from '../util/system-clock.ts'
import { inTime } from './asking/in-time.ts'
import type { HostsWatch } from './asking/watch.ts'
import type { HostAgent, HostNews, Started } from './host/host.ts'
import type { Admission } from './host/process.ts'
import { CHUNK_BYTES, HOST_STOP_MS, MEET_ATTEMPTS } from './limits.ts'
import { localLink } from './local-link.ts'
import type { Setup } from './login.ts'
import { connectTo, firstReachable, outward } from './reach.ts'
import type { HostRecord } from './record.ts'
import { sameAgain } from './restart-advice.ts'
import type { ScriptPeer } from './script/variables.ts'
import { type HostWarning, hostWarnings, noSuchPython, withPythonHint } from './setup/advice.ts'
import { differences } from './setup/versions.ts'
import type { Link, Ssh } from './ssh.ts'
import type { Task } from './task.ts'
import type { SourceFile } from './tree.ts'
import { Tunnel } from './tunnel.ts'
import { differingVariables } from './variables.ts'

/** What all hosts of one data folder share. */
export interface HostContext {
  readonly folder: string
  readonly record: HostRecord
  readonly ssh: Ssh
  readonly emit: (event: HostEvent) => void
  /** Polls the hosts and stores their answers. Absent if no peers will be started. */
  readonly watch?: HostsWatch
  /** True if the launcher itself does not train. */
  readonly observes?: boolean
  /** The names of the hosts that the user has removed from the run with `stop --host` since the launcher started. */
  readonly givenBack?: () => readonly string[]
  /** Called if a peer was killed or the connection was lost. Returns whether the launcher will restart the host's peers. */
  readonly restart?: (host: LaunchedHost, why: 'killed' | 'disconnected') => boolean
}

/** The run that peers are to join. */
export interface Joining {
  readonly admission: Omit<Admission, 'address' | 'deadline'>
  /** The launcher's addresses. */
  readonly addresses: readonly string[]
  /** The name of the file in a data folder that holds the values of `set_attr`. */
  readonly attributesName: string
  /** Makes the launcher dial a peer. */
  readonly meet: (address: string) => Promise<unknown>
  /** The addresses of every peer that has started on any host, in the order in which they started. */
  readonly others: (readonly string[])[]
}

export class LaunchedHost {
  readonly host: Host
  /** For each peer that was told to dial an earlier peer, whether it could reach that earlier peer. */
  readonly introductions: Promise<boolean>[] = []
  /** The warnings from `prepare`. */
  warnings: readonly HostWarning[] = []
  /** Whether `stop` found a peer that was running. */
  wasRunning = false
  /** Whether `start` found all peers already running, so that it did not start any. */
  wasAdopted = false
  readonly #context: HostContext
  /** Aborts the preparation or start that is in progress. */
  readonly #leaving = new AbortController()
  readonly #tunnel = new Tunnel((...args) => void this.#link?.tell('carry', ...args))
  readonly #peers: { -readonly [Field in keyof HostRow]: HostRow[Field] }[]
  #link: Link | null = null
  #facts: ReturnType<HostAgent['facts']> | null = null
  /**
   * The launcher's address, to which the tunnel connects. The tunnel carries the peers' traffic over ssh if the host cannot dial the
   * launcher.
   */
  #launcherAddress = ''
  #copied = 0
  /** The Python interpreter of this host's peers. */
  #python: string | undefined
  /** The requirements file that is installed on this host, if any. */
  #requirements: string | undefined
  #stopping: Promise<void> | null = null

  constructor(host: Host, context: HostContext) {
    this.host = host
    this.#context = context
    const plain = host.name.replace(/^(ssh:\/\/)?(.*@)?/, '').slice(0, MAX_NAME_LENGTH - '-999'.length) || 'host'
    const nameOf = (i: number) => (host.peers === 1 && !isLocal(host) ? plain : `${plain}-${i + 1}`)
    this.#peers = Array.from({ length: host.peers }, (_, i) => ({ name: nameOf(i), id: null, state: 'connecting' }))
  }

  get rows(): readonly HostRow[] {
    return this.#peers
  }

  /**
   * Connects to the host, copies the files, and checks the environment there. Resolves with whether peers can be started. `files` lists the
   * environment's files.
   */
  prepare(task: Task, files: () => Promise<readonly SourceFile[]>): Promise<boolean> {
    return this.#attempt(async () => {
      const { host } = this
      const { packages } = task
      const onInstalling = () => {
        this.#setAll('installing')
        this.#tell('copying', `installing ${this.#requirements}`)
      }
      if (!isLocal(host)) this.#requirements = task.requirements?.file
      const link = await this.#connect(this.#leaving.signal, { ...task, onInstalling })
      this.#facts = await link.call('facts')
      if (link.python === null && packages !== null) throw new Error(noSuchPython(host.python!))
      this.#python = link.python ?? this.#fromHome(host.python)
      if (!isLocal(host)) {
        const [own, build] = await Promise.all([this.#context.ssh.package(), link.call('dawnBuild')])
        const dawn = build === null ? [] : await own.dawn(build)
        await this.#copy(link, [...own.files, ...dawn, ...(task.script?.client ?? [])], await files())
        await this.#check(link, task)
      }
      const there = packages === null || isLocal(host) ? {} : await link.call('versions', this.#python ?? POSIX_PYTHON, packages.modules)
      const variables = await differingVariables(task.variables.named, (names, salt) => link.call('variableDigests', names, salt))
      const versions = differences((await packages?.versions) ?? {}, there)
      this.warnings = hostWarnings(host.name, versions, await link.call('surviveLogout'), variables, Object.keys(task.variables.forwarded))
      return true
    })
  }

  /** The connection, the Python interpreter and the number of cores of a host that `prepare` has found usable. */
  get prepared(): { readonly link: Link; readonly python: string | undefined; readonly cores: number } {
    return { link: this.#link!, python: this.#python, cores: this.#facts!.cores }
  }

  async #check(link: Link, task: Task): Promise<void> {
    this.#setAll('checking')
    const single = declaredSingle()
    const ofRun = { 'run-options': JSON.stringify(task.runOptions ?? {}), ...(single && { 'run-single': JSON.stringify(single) }) }
    const flags = () => ({ ...this.#flags(task, 0), ...ofRun })
    const install = () => link.call('install', task.layout, task.needsCheck ? flags() : null, task.variables.forwarded)
    await install().catch((error: unknown) => {
      if (!task.isPythonGuessed || task.packages === null || this.#python !== task.python) throw error
      this.#python = POSIX_PYTHON
      return install().catch(() => Promise.reject(error))
    })
  }

  /**
   * Resolves a path that starts with `~/` against the host's home folder. On a remote host, other relative paths are resolved there too.
   */
  #fromHome(path: string | undefined): string | undefined {
    const isHere = isLocal(this.host)
    const inHome = path?.startsWith('~/') || (!isHere && path?.includes('/'))
    return inHome ? (isHere ? resolve : posix.resolve)(this.#facts!.home, path!.replace(/^~\//, '')) : path
  }

  /** Starts the host's peers. Resolves with whether at least one peer joined the run or ended normally. */
  start(task: Task, joining: Joining): Promise<boolean> {
    return this.#attempt(async () => {
      const { host } = this
      const { folder, record } = this.#context
      const link = this.#link!
      this.#setAll('starting')
      const { address, tunnelled } = await this.#wayToLauncher(link, joining.addresses)
      this.#leaving.signal.throwIfAborted()
      await record.add(host)
      // Store the host as unfinished now, so that later commands query it even if this launcher is killed.
      await this.#context.watch?.update(host, { host, failure: null, isFinal: false })
      await this.#followAttributes(link, joining)
      const deadline = await loadDeadline(folderStorage(folder), joining.admission.run, systemClock)
      this.#leaving.signal.throwIfAborted()
      const settings = this.#peers.map((_, i) => this.#flags(task, i))
      const { peers, replaced } = await link.call(
        'start',
        record.ownerOn(host),
        { ...joining.admission, address, deadline },
        settings,
        this.#scripts(task),
      )
      this.#leaving.signal.throwIfAborted()
      void link.ended.then((cause) => this.#onConnectionLost(link, cause))
      const ready = peers.flatMap((peer, number) => ('id' in peer ? [{ ...peer, number }] : []))
      const staysTunnelled = tunnelled && !(await this.#dialInstead(link, ready, joining))
      // Introduce each peer to an earlier one, so that they stay connected if the launcher exits. The peers then learn the remaining
      // addresses from each other's periodic heartbeat messages.
      for (const { number, addresses, adopted } of ready.filter((peer) => peer.addresses.length > 0)) {
        const meet = (other: readonly string[]) => link.call('meet', number, other).catch(() => true)
        if (adopted) void meet([address])
        this.introductions.push(...joining.others.slice(-1).map(meet))
        joining.others.push(outward(addresses))
      }
      this.#report(peers, replaced, staysTunnelled, joining.admission)
      await this.#context.watch?.follow(host, link, this.#leaving.signal)
      await this.#forgetIfIdle()
      return peers.some((peer) => 'id' in peer || peer.failure === null)
    })
  }

  #followAttributes(link: Link, { attributesName: name, admission }: Joining): Promise<void> {
    const { folder, record } = this.#context
    return followAttributes(
      resolve(folder, name),
      (text) => link.call('store', record.ownerOn(this.host), admission.run, this.#peers.length, name, text),
      (error) =>
        this.#tell(
          'disconnected',
          `set_attr does not reach its peers (${messageOf(error)}); ${this.#restartCommandText} sends the values again`,
        ),
      this.#leaving.signal,
    )
  }

  get isGivenBack(): boolean {
    return this.#context.givenBack?.().includes(this.host.name) ?? false
  }

  /** The code of the finding for which this host's peers have left, if any have. */
  get leavingCode(): string | undefined {
    return this.#peers.map(({ code }) => code).find(isLeaving)
  }

  get isConnected(): boolean {
    return this.#link !== null
  }

  /** Whether the connection to this host succeeded and the host answered a first call. */
  get wasReached(): boolean {
    return this.#facts !== null
  }

  /** Stops this data folder's peers on the host, including those of earlier launchers. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop().finally(() => {
      this.#stopping = null
    })
    return this.#stopping
  }

  async #stop(): Promise<void> {
    const { record } = this.#context
    this.#leaving.abort()
    const stopping = (link: Link) => inTime(link.call('stop', record.ownerOn(this.host)), HOST_STOP_MS).catch(() => null)
    const finish = async () => (this.#link === null ? undefined : this.#context.watch?.finish(this.host, this.#link))
    try {
      if (!record.hosts.some(({ name }) => name === this.host.name)) return await finish()
      // The connection may be dead without having closed yet, so reconnect if it does not answer.
      const count = (this.#link === null ? null : await stopping(this.#link)) ?? (await stopping(await this.#connect()))
      if (count === null) throw new Error(`it did not answer within ${HOST_STOP_MS / 1_000} s`)
      this.wasRunning = count > 0
      await record.remove(this.host)
      for (const peer of this.#peers) if (peer.state !== 'failed') peer.state = 'stopped'
      this.#tell('stopped', count === 0 ? 'no peer was running' : `stopped ${plural(count, 'peer')}`)
      await finish()
    } catch (error) {
      this.#tell('failed', `its peers were not stopped: ${messageOf(error)}`)
    } finally {
      await this.close()
    }
  }

  /** Disconnects, and leaves the peers running. */
  async close(): Promise<void> {
    this.#leaving.abort()
    this.#tunnel.close()
    const link = this.#link
    this.#link = null
    await link?.close()
  }

  async #attempt(work: () => Promise<boolean>): Promise<boolean> {
    try {
      return await work()
    } catch (error) {
      if (this.#leaving.signal.aborted) return false
      this.#setAll('failed')
      this.#tell('failed', withPythonHint(messageOf(error), this.#requirements))
      await this.close()
      return false
    }
  }

  async #connect(signal = new AbortController().signal, setup?: Setup): Promise<Link> {
    const news: HostNews = {
      ended: (number, failure) => this.#ended(number, failure),
      carry: (connection, base64) => this.#tunnel.take(connection, base64, () => connectTo(this.#launcherAddress)),
    }
    const { folder, ssh } = this.#context
    void this.#link?.close()
    this.#link = isLocal(this.host) ? localLink(folder, news) : await ssh.connect(this.host, news, signal, setup)
    return this.#link
  }

  async #copy(link: Link, ...trees: [readonly SourceFile[], readonly SourceFile[]]): Promise<void> {
    const listed = (files: readonly SourceFile[]) => files.map(({ name, digest, executable }) => ({ name, digest, executable }))
    const digests = await link.call('offer', listed(trees[0]), listed(trees[1]))
    const byDigest = new Map(trees.flat().map((file) => [file.digest, file]))
    const missing = digests.map((digest) => byDigest.get(digest)!)
    this.#copied = missing.length
    if (missing.length === 0) return
    this.#setAll('copying')
    const bytes = missing.reduce((sum, file) => sum + file.bytes, 0)
    this.#tell('copying', `copying ${plural(missing.length, 'file')} (${compact(bytes).replace(/[kMG]?$/, ' $&B')})`)
    for (const { path, digest } of missing) {
      for await (const chunk of createReadStream(path, { highWaterMark: CHUNK_BYTES, signal: this.#leaving.signal }))
        await link.tell('receive', digest, chunk.toString('base64'))
    }
  }

  /**
   * How the host's peers share the machine. `before` is the number of peers that precede them there: 1 on localhost, where the launcher is
   * the first peer, and otherwise 0. `training` peers divide the machine, and each has `cores` cores.
   */
  get #share(): { readonly before: number; readonly training: number; readonly cores: number | undefined } {
    const { peers, cores } = this.host
    const before = isLocal(this.host) ? 1 : 0
    const training = peers + (this.#context.observes ? 0 : before)
    return { before, training, cores: cores ?? (training > 1 ? coresOfEach(this.#facts!.cores, training) : undefined) }
  }

  #flags(task: Task, number: number): object {
    const { before, training, cores } = this.#share
    return {
      ...task.flags(this.#python, before === 0),
      'peer-name': this.#peers[number]!.name,
      ...(!task.script && { cores, 'local-peers': training, 'local-rank': before + number }),
    }
  }

  #scripts({ script }: Task): ScriptPeer[] {
    if (script === undefined) return []
    const { before, cores } = this.#share
    const words = [this.#python ?? POSIX_PYTHON, ...script.words]
    return this.#peers.map((_, i) => ({ words, rank: script.firstRank(this.host.name) + i, number: before + i, cores }))
  }

  /**
   * Finds an address at which the host can reach the launcher, or opens a tunnel. The address that ssh came from is tried first, because
   * the launcher may have many.
   */
  async #wayToLauncher(link: Link, addresses: readonly string[]): Promise<{ readonly address: string; readonly tunnelled: boolean }> {
    this.#launcherAddress = addresses.find(isLoopback) ?? addresses[0]!
    if (isLocal(this.host)) return { address: this.#launcherAddress, tunnelled: false }
    const isSeen = (address: string) => Number(address.split('/')[2] === this.#facts!.client)
    const likeliestFirst = outward(addresses).toSorted((a, b) => isSeen(b) - isSeen(a))
    const address = await link.call('reach', likeliestFirst)
    if (address !== null) return { address, tunnelled: false }
    return { address: `/ip4/127.0.0.1/tcp/${await link.call('openTunnel')}/p2p/${peerOf(this.#launcherAddress)}`, tunnelled: true }
  }

  /** If the launcher can reach all of the host's peers, closes the tunnel and dials them directly. Resolves with whether it did. */
  async #dialInstead(link: Link, peers: readonly { readonly addresses: readonly string[] }[], { meet }: Joining): Promise<boolean> {
    const ways = await Promise.all(peers.map(({ addresses }) => firstReachable(outward(addresses).filter((one) => !isLoopback(one)))))
    if (ways.includes(null)) return false
    this.#tunnel.close()
    await link.call('closeTunnel')
    const dial = (address: string, left: number): Promise<unknown> => meet(address).catch(() => left > 1 && dial(address, left - 1))
    await Promise.all(ways.map((address) => dial(address!, MEET_ATTEMPTS)))
    return true
  }

  #report(peers: readonly Started[], replaced: number, tunnelled: boolean, { adoptsOnly }: Joining['admission']): void {
    for (const [i, peer] of peers.entries()) {
      const row = this.#peers[i]!
      if ('id' in peer) row.id = peer.id
      else row.code = peer.failure?.code
      if (row.state === 'starting') row.state = 'id' in peer ? 'running' : peer.failure === null ? 'stopped' : 'failed'
    }
    const ready = peers.filter((peer) => 'id' in peer)
    const adopted = ready.filter((peer) => peer.adopted).length
    this.wasAdopted = adopted === peers.length
    const clauses = [
      ...(this.#copied > 0 ? [`copied ${plural(this.#copied, 'file')}`] : []),
      ...(ready.length > adopted ? [`started ${plural(ready.length - adopted, 'peer')}`] : []),
      ...(adopted > 0 ? [`${plural(adopted, 'peer')} already running`] : []),
      ...(replaced > 0 ? [`stopped ${plural(replaced, 'earlier peer')}`] : []),
      ...(tunnelled ? ['linked through ssh, because neither side can dial the other'] : []),
    ]
    if (ready.length > 0) this.#tell('running', clauses.join(', '))
    const failures = peers.flatMap((peer) => ('id' in peer ? [] : (peer.failure ?? [])))
    if (failures.length === 0) return
    const { cause, code } = failures[0]!
    const what = adoptsOnly
      ? `failed: ${cause}; ${this.#restartCommandText} restarts the host`
      : isLeaving(code)
        ? `left the run: ${cause}`
        : `failed to start: ${withPythonHint(cause, this.#requirements)}`
    this.#tell('failed', `${plural(failures.length, 'peer')} ${what}`)
  }

  #ended(number: number, failure: Failure | null): void {
    if (this.#leaving.signal.aborted) return
    const peer = this.#peers[number]!
    const { cause = null, code } = failure ?? {}
    peer.state = cause === null ? 'stopped' : 'failed'
    peer.code = code
    const who = code === KILLED && this.#context.restart?.(this, 'killed') ? 'this launcher' : this.#restartCommandText
    const what =
      cause === null
        ? 'has stopped'
        : this.isGivenBack || isLeaving(code)
          ? `failed: ${cause}`
          : `failed: ${cause.replace(/\.?$/m, `; ${who} restarts it`)}`
    this.#tell(peer.state, `peer ${peer.name} ${what}`)
    this.#forgetIfIdle().catch(() => undefined)
  }

  /**
   * Removes the host from the data folder's list of hosts that may be running peers, once all its peers have ended, because there is
   * nothing left to stop.
   */
  async #forgetIfIdle(): Promise<void> {
    if (this.#peers.every(({ state }) => state === 'stopped' || state === 'failed')) await this.#context.record.remove(this.host)
  }

  #onConnectionLost(link: Link, cause: string): void {
    if (this.#link !== link || this.#leaving.signal.aborted) return
    this.#link = null
    this.#tunnel.close()
    if (this.isGivenBack) return
    const who = !this.#peers.every(hasEnded) && this.#context.restart?.(this, 'disconnected') ? 'this launcher' : this.#restartCommandText
    this.#tell('disconnected', `${cause}; its peers continue if it is up, and ${who} restarts them if not`)
  }

  get #restartCommandText(): string {
    return sameAgain(this.#context.givenBack?.())
  }

  #setAll(state: HostRow['state']): void {
    for (const peer of this.#peers) peer.state = state
  }

  #tell(state: HostEvent['state'], message: string): void {
    const peers = this.#peers.flatMap(({ id, state: own }) => (id !== null && own === 'running' ? [id] : []))
    if (state === 'failed') for (const peer of this.#peers) if (peer.state === 'failed') peer.cause ??= message
    this.#context.emit({ event: 'host', host: this.host.name, state, peers, message })
  }
}
