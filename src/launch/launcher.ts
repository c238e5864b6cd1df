/**
 * A daemon that also launches peers on the hosts in its settings. It is an ordinary peer, and the launched peers do not depend on it.
 *
 * 1. It claims the data folder, fetches earlier results, and prepares all hosts in parallel. If no host is usable, it fails with
 *    `no_hosts`.
 * 2. Once the first host is ready, it stops any earlier launcher of the data folder, and its daemon creates or resumes the run.
 * 3. Each host that is ready stops this folder's peers of other runs, and starts the peers that are missing.
 *    A peer whose environment differs leaves at once. If all do, the launcher trains alone.
 * 4. It restarts the peers of a host that died or rebooted (restarts.ts).
 *
 * The launched peers are stopped along with the launcher by the method `stop`, by the command `stop --all`, and when the run reaches its
 * goal. They keep running after `detach`, a plain `stop` command or a failure. A launcher that does not train itself (`--observe`) ends
 * when all launched peers have ended.
 */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { DaemonOverrides, PeerDaemon } from '../daemon/contract.ts'
import { withRememberedAccess } from '../daemon/control/closed-run.ts'
import { createPeer } from '../daemon/daemon.ts'
import { acceptedInRun } from '../daemon/findings.ts'
import { whileChecking } from '../daemon/peer-indices.ts'
import { DaemonProxy } from '../daemon/proxy.ts'
import { requireStartable } from '../daemon/refusals.ts'
import { fetchSwarmPolicies } from '../daemon/results/swarm-policies.ts'
import { resumedRun, storedEnvironment, withRunEnvironment } from '../daemon/run-environment.ts'
import { requireSameBehaviour } from '../daemon/sample/gate.ts'
import { tooLargeText } from '../envs/loading/listed-folders.ts'
import type { PeerEvent } from '../observe/events.ts'
import { askDaemon, stopDaemon } from '../platform/node/control.ts'
import type { DataFolder } from '../platform/node/data-folder.ts'
import { lockHolder } from '../platform/node/lock.ts'
import { ProgramLink } from '../platform/node/program/link.ts'
import { folderStorage } from '../platform/node/storage.ts'
import { type HostPeer, type HostRow, hasEnded } from '../ports/hosts.ts'
import type { ProgramOffer } from '../ports/program.ts'
import { exportFlags } from '../settings/machines/commands.ts'
import type { Host } from '../settings/machines/hosts.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { beginDeadline, saveDeadline } from '../store/deadline.ts'
import { givenBackName, saveAdvice } from '../store/hosts.ts'
import { loadLedger } from '../store/ledger.ts'
import { loadRunSecret } from '../store/run-secret.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { applyFinding, lasting } from '../util/findings/apply.ts'
import { systemClock } from '../util/system-clock.ts'
import { ledgerText } from '../wire/ledger/encoding.ts'
import { RunHosts } from './asking/run-hosts.ts'
import { HostsWatch } from './asking/watch.ts'
import { claimFolder, fetchSources } from './claim.ts'
import { swarmKeyText, withSwarmKey } from './folder.ts'
import { type HostContext, type Joining, LaunchedHost } from './launched-host.ts'
import { HostRecord } from './record.ts'
import { saveRestartAdvice, withKeptHosts } from './restart-advice.ts'
import { Restarts } from './restarts.ts'
import { scriptTask } from './script/task.ts'
import { Ssh, type SshOptions } from './ssh.ts'
import { taskOf, withAccepted, withPython } from './task.ts'
import { type SourceFile, sourceFiles } from './tree.ts'
import { apartWarning, reasonOfAll, untilEnded, untilTraining } from './waiting.ts'

export class Launcher extends DaemonProxy implements PeerDaemon {
  readonly #overrides: DaemonOverrides
  readonly #ssh: Ssh
  /** An ssh client that never prompts, for later logins when the user may be away. */
  readonly #silentSsh: Ssh
  readonly #watch = new HostsWatch((event) => this.#emit(event))
  readonly #leaving = new AbortController()
  /** The last failure of each host. */
  readonly #failures = new Map<string, string>()
  #settings: PeerSettings
  #held: DataFolder | undefined
  #context: HostContext | null = null
  #hosts: LaunchedHost[] = []
  #restarts: Restarts | null = null
  /** The hosts of an earlier launcher that are not in this launcher's settings. */
  #former: readonly LaunchedHost[] = []
  #run: string | null = null
  /**
   * The connection to the user's training loop, which gets host events before there is a daemon. When the connection closes, the peers on
   * the hosts are stopped.
   */
  #link: ProgramLink | undefined
  /** Whether this launcher must stop the folder's peers when it ends. True from the first usable host until the launcher detaches. */
  #ownsPeers = false
  #steps = 0
  /** Settles once the launched peers have said whether their environments are this one's, or have taken too long for that. */
  #compared: Promise<void> | undefined
  /** The id of the stored run, if its sample has been played here and was the same. */
  #comparedRun: string | undefined
  /** Adds an event to the run's record. */
  #record: (event: PeerEvent) => void = () => undefined
  #starting: Promise<void> | null = null
  #stopping: Promise<void> | null = null

  constructor(settings: PeerSettings, overrides: DaemonOverrides, ssh: SshOptions) {
    super(overrides.log)
    this.#settings = settings
    this.#overrides = overrides
    this.#ssh = new Ssh(ssh)
    this.#silentSsh = new Ssh({ ...ssh, interactive: false })
  }

  /** The settings, including the swarm key once the key has been created. */
  get settings(): PeerSettings {
    const privateArguments = this.daemon?.settings?.privateArguments
    return privateArguments === undefined ? this.#settings : { ...this.#settings, privateArguments }
  }

  get rows(): readonly HostRow[] {
    return this.#hosts.flatMap(({ host, rows }) =>
      rows.map((row) => {
        const known = this.#watch.of(host)?.known.peers.find(({ name }) => name === row.name)
        if (known === undefined) return row
        const { state, cause, steps, returnMean, summary, givenBack } = known
        const frozen = state === 'frozen' && row.state === 'running' ? { state, cause: cause ?? undefined } : {}
        return { ...row, ...frozen, steps, returnMean, summary, ...(givenBack && { givenBack }) }
      }),
    )
  }

  get attributesName(): string | undefined {
    return this.daemon?.attributesName
  }

  get attributeCalls(): number | undefined {
    return this.daemon?.attributeCalls
  }

  get owesCheckpoint(): boolean | undefined {
    return this.daemon?.owesCheckpoint
  }

  get rescuedIn(): string | null | undefined {
    return this.daemon?.rescuedIn
  }

  get tabLink(): string | null {
    return this.daemon?.tabLink ?? null
  }

  /** Resolves when every host has started its peers or failed, or earlier if the run ends. */
  start(signal: AbortSignal = new AbortController().signal): Promise<void> {
    const interrupt = () => {
      this.#leaving.abort(signal.reason)
      void this.stop('interrupted')
    }
    if (signal.aborted) interrupt()
    signal.addEventListener('abort', interrupt)
    this.#starting ??= this.#start().catch(async (error: unknown) => {
      if (this.#stopping === null) this.#stopping = this.#abandon(error)
      await this.#stopping
      await this.#held?.release()
      throw error
    })
    return this.#starting.finally(() => signal.removeEventListener('abort', interrupt))
  }

  stop(reason = 'stopped'): Promise<void> {
    this.#stopping ??= this.#stop(reason)
    return this.#stopping
  }

  /** For `--detach`: waits until all launched peers are training, then stops only this peer. */
  async handOver(): Promise<void> {
    const peers = await untilTraining(this.#hosts, this.#watch, this.#leaving.signal).catch(() => [])
    const [message] = await Promise.all([apartWarning(this.#hosts), this.#watch.settled(), this.#compared])
    if (peers.every(hasEnded) || this.#stopping !== null) return
    if (message !== null) this.#emit({ event: 'warning', code: 'hosts_apart', message })
    this.#ownsPeers = false
    await this.stop('detached')
  }

  /** Lets the launched peers outlive this launcher, and emits a warning that says how to stop them. */
  detach(): void {
    if (this.#ownsPeers) this.#warnOfRunning(this.#context!.record, this.#settings.dataDir ?? this.#context!.folder)
    this.#ownsPeers = false
  }

  async #start(): Promise<void> {
    const { signal } = this.#leaving
    const { path: folder, held } = await claimFolder(this.#settings, this.#ssh, signal, (code, message) =>
      this.#emit({ event: 'warning', code, message }),
    )
    this.#held = held ?? undefined
    const before = await HostRecord.load(folder)
    const { program, run: choice, modules } = this.#settings
    const stored = 'resume' in choice && modules.length > 0 ? await storedEnvironment(folder, choice.runDigits) : null
    const resumed = await resumedRun(this.#settings, folder)
    // Hosts inherit the codes that the run remembers.
    if (resumed !== null)
      this.#settings = { ...this.#settings, accept: await acceptedInRun(this.#settings.accept, folderStorage(folder), resumed) }
    let isEdited = false
    const task = await whileChecking({ ...this.#settings, dataDir: folder }, async () => {
      if (stored !== null) this.#settings = await withRunEnvironment(this.#settings, stored.environment, true)
      const made = await (program?.script ? scriptTask(this.#settings, program.script) : taskOf(this.#settings, folder))
      if (program !== null) await this.#follow(program)
      if (held === null) await requireStartable(this.#settings, folder)
      const found = resumed === null ? 'unknown' : await requireSameBehaviour(resumed, this.#settings, folder, signal)
      if (found === 'same') this.#comparedRun = resumed!
      isEdited = found === 'edited'
      // The user has accepted this machine's edit, which the hosts learn from the run. A difference of their own has not been shown yet.
      return isEdited ? withAccepted(made, lasting(this.#settings.accept)) : made
    })
    const warn = (code: string, message: string) => this.#emit({ event: 'warning', code, message })
    for (const path of task.tooLarge) applyFinding('folder_not_copied', tooLargeText(path), { accepted: this.#settings.accept }, warn)
    signal.throwIfAborted()
    const context: HostContext = {
      ...{ folder, record: before, ssh: this.#ssh, emit: this.#emit, watch: this.#watch, observes: this.#settings.observe },
      givenBack: () => this.#givenBack(),
      restart: (host, why) => this.#restarts?.ask(host, why) ?? false,
    }
    const named: readonly Host[] = this.#settings.hosts ?? []
    this.#context = context
    this.#hosts = named.map((host) => new LaunchedHost(withPython(host, task), context))
    this.#former = before.hosts
      .filter(({ name }) => !named.some((host) => host.name === name))
      .map((host) => new LaunchedHost(host, context))
    let files: Promise<readonly SourceFile[]> | undefined
    const prepare = (host: LaunchedHost) => host.prepare(task, () => (files ??= sourceFiles(task.paths)))
    const prepared = this.#hosts.map(prepare)
    const warnings = await fetchSources(this.#settings, folder, this.#ssh, signal)
    const isAnyUsable = await Promise.any(prepared.map(async (usable) => (await usable) || Promise.reject())).catch(() => false)
    // The user's training script does not begin until all hosts have started. So wait for all of them here too, or the first host could
    // finish its steps before the script begins.
    if (program !== null) await Promise.all(prepared)
    await this.#ssh.questions
    signal.throwIfAborted()
    if (!isAnyUsable) throw this.#noHosts()

    this.#ownsPeers = true
    for (const warning of warnings) this.#emit(warning)
    if (held === null && (await lockHolder(folder)) !== null) await stopDaemon(folder)
    // Peers that still run on the files from before the edit would otherwise be adopted, and train the earlier task.
    if (isEdited) await Promise.all(before.hosts.map((host) => new LaunchedHost(host, context).stop()))
    const joining = await this.#startDaemon(folder)
    await this.#watch.open(
      this.#settings.dataDir ?? folder,
      joining.admission.run,
      before,
      this.#hosts.map(({ host }) => host),
    )
    const [storage, { run, environment }] = [folderStorage(folder), this.status()]
    for (const host of named) await storage.remove(givenBackName(run, before.ownerOn(host)))
    await saveRestartAdvice(storage, run, this.#settings, environment, folder, process.cwd())
    await saveAdvice(storage, run, 'export', exportFlags(this.#settings, environment))
    // Peers that run the user's training script are not restarted, because the script would begin again from its first line.
    if (task.script === undefined) {
      // `more` tells a peer to make that many steps beyond its checkpoint. It is cleared here, so that a restarted peer stops at the
      // launcher's step limit instead of making those steps once more.
      const again = { ...joining.admission, steps: { ...joining.admission.steps, more: null } }
      this.#restarts = new Restarts(this.#hosts, { ...context, ssh: this.#silentSsh }, signal, {
        prepare,
        start: (host, adoptsOnly) => host.start(task, { ...joining, admission: { ...again, adoptsOnly } }),
      })
    }
    const isNewRun = 'newRun' in this.#settings.run && !this.#settings.continues
    const start = async (host: LaunchedHost, i: number) => {
      const isUsable = await prepared[i]
      for (const warning of host.warnings) this.#emit({ event: 'warning', ...warning })
      if (isUsable && (await host.start(task, joining))) return true
      const failure = host.isConnected ? undefined : this.#failures.get(host.host.name)
      if (failure !== undefined) await this.#watch.update(host.host, { failure })
      // The host cannot run the new run, but its peers of the old run must still be stopped.
      if (!isUsable && isNewRun && host.wasReached && this.#ownsPeers) await host.stop()
      return false
    }
    const replacing = isNewRun && this.#ownsPeers ? this.#former.map((host) => host.stop()) : []
    const started = await Promise.all(this.#hosts.map(start))
    await Promise.all(replacing)
    const goesOnAlone = !this.#settings.observe && this.#hosts.some(({ leavingCode }) => leavingCode !== undefined)
    if (!started.includes(true) && !goesOnAlone && this.#stopping === null) throw this.#noHosts()
    this.#link?.say({ launched: true })
    const fresh = this.#hosts.flatMap(({ rows, wasAdopted }) => (wasAdopted ? [] : rows.flatMap(({ id }) => id ?? [])))
    if (fresh.length > 0) this.#compared = this.daemon?.untilCompared?.(fresh)
    // The wait rejects if the launcher stops first, which is not an error.
    if (this.#settings.observe) this.#endWithPeers(folder).catch(() => undefined)
  }

  async #endWithPeers(folder: string): Promise<void> {
    const { signal } = this.#leaving
    const run = await RunHosts.open(folder, '', this.#silentSsh, signal)
    let peers: HostPeer[]
    do peers = await untilEnded(this.#hosts, this.#watch, run, signal)
    while (await this.#restarts?.settled())
    const reason = reasonOfAll(peers)
    this.#stopping ??= reason === null ? this.#abandon(this.#noHosts()) : this.#stop(reason)
  }

  async #follow(program: ProgramOffer): Promise<void> {
    const link = await ProgramLink.connect(program)
    this.#link = link
    this.on((event) => link.tell(event))
    void link.ended.then(() => this.stop('its program has ended'))
  }

  async #startDaemon(folder: string): Promise<Joining> {
    const { signal } = this.#leaving
    this.#settings = await withSwarmKey(await withRememberedAccess(this.#settings, folder, signal), folder)
    const swarmKey = await swarmKeyText(this.#settings)
    signal.throwIfAborted()
    const end = (reason: string, withPeers: boolean) => {
      if (!withPeers) this.detach()
      void this.stop(reason)
    }
    const shown = (record: (event: PeerEvent) => void) => {
      for (const [host, message] of this.#failures) record({ event: 'host', host, state: 'failed', peers: [], message })
      this.#record = record
    }
    const daemon = createPeer(
      { ...this.#settings, dataDir: this.#settings.dataDir ?? folder },
      { ...this.#overrides, end, shown, link: this.#link, folder: this.#held, launched: () => this.rows, comparedRun: this.#comparedRun },
    )
    this.daemon = daemon
    daemon.on((event) => {
      if (event.event === 'warning' || event.event === 'error')
        return this.listeners.tell({ ...event, message: withKeptHosts(event.message, this.#settings, this.#givenBack()) })
      if (event.event !== 'stopped') return this.listeners.tell(event)
      // If the daemon has failed, this event is how the launcher learns that it ended.
      this.#steps = event.steps
      end(event.reason, false)
    })
    await daemon.start(signal)
    await this.#warnOfSource(folder)
    const { run, addresses } = daemon.status()
    const { until } = this.#settings
    await beginDeadline(folderStorage(folder), run, systemClock, 'minutes' in until ? until.minutes : undefined)
    this.#run = run
    const meet = (address: string) => askDaemon(folder, 'meet', { address })
    const secret = await loadRunSecret(folderStorage(folder), run)
    const steps = { ledger: ledgerText(await loadLedger(folderStorage(folder), run)), more: this.#overrides.moreSteps ?? null }
    const admission = { run, swarmKey, secret: secret === null ? null : Buffer.from(secret).toString('hex'), steps }
    return { admission, addresses, meet, attributesName: daemon.attributesName!, others: [] }
  }

  async #stop(reason: string): Promise<void> {
    // A peer sends its best policy when it stops, unless the policy is large, so fetch the policies now. Ctrl-C skips this.
    if (this.#ownsPeers && this.dataDir !== null && reason !== 'interrupted') await fetchSwarmPolicies(this.dataDir)
    // Clear the deadline of `--until minutes`, so that a run whose peers are all stopped gets the full time again when it is resumed.
    if (this.#ownsPeers && this.#run !== null)
      await saveDeadline(folderStorage(this.#context!.folder), this.#run, systemClock, null).catch(() => undefined)
    await this.#leaveHosts()
    await this.daemon?.stop(reason)
    this.#link?.close(reason)
    this.listeners.tellLast({ event: 'stopped', reason, steps: this.#steps })
    this.finish.resolve(this.daemon?.finished ?? { reason })
  }

  /** Cleans up after a failed start. Peers that are running on the hosts are left alone. */
  async #abandon(error: unknown): Promise<void> {
    this.detach()
    await this.#leaveHosts()
    await this.daemon?.stop('failed')
    this.#link?.close(null)
    this.finish.reject(error)
  }

  async #leaveHosts(): Promise<void> {
    const hosts = [...this.#hosts, ...this.#former]
    this.#leaving.abort(new GrapevineError('stopped', 'local', 'This peer was stopped.'))
    await Promise.all(hosts.map((host) => (this.#ownsPeers ? host.stop() : host.close())))
    if (this.#ownsPeers) this.#watch.warnOfIdle()
    this.detach()
  }

  readonly #emit = (event: PeerEvent) => {
    if (event.event === 'host' && event.state === 'failed') this.#failures.set(event.host, event.message)
    this.#record(event)
    this.listeners.tell(event)
  }

  /** Warns if the data folder of `--init-from` still has peers on hosts, because this run does not replace them. */
  async #warnOfSource(folder: string): Promise<void> {
    const { initFrom } = this.#settings
    const source = initFrom === null || resolve(initFrom) === folder ? null : await HostRecord.load(resolve(initFrom)).catch(() => null)
    if (source !== null) this.#warnOfRunning(source, initFrom!)
  }

  #warnOfRunning(record: HostRecord, folder: string): void {
    const message = record.stillRunning(folder)
    if (message !== null) this.#emit({ event: 'warning', code: 'hosts_running', message })
  }

  /**
   * The names of the hosts that the user has removed from the run with `stop --host`. That command runs in another process, so the data
   * folder is read at each call.
   */
  #givenBack(): string[] {
    const [run, { folder, record }] = [this.#run, this.#context!]
    if (run === null) return []
    return this.#hosts.flatMap(({ host }) => (existsSync(resolve(folder, givenBackName(run, record.ownerOn(host)))) ? host.name : []))
  }

  #noHosts(): GrapevineError {
    const message = `No host can be used; fix what was reported for each, or leave ${flag('hosts')} out to train here alone.`
    const codes = this.#hosts.map(({ leavingCode }) => leavingCode)
    const [code = 'no_hosts'] = codes.includes(undefined) ? [] : codes
    return new GrapevineError(code, code === 'no_hosts' ? 'network' : 'local', message, { hosts: Object.fromEntries(this.#failures) })
  }
}
