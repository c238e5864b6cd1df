/**
 * The daemon: a peer with sockets, threads and a data folder. With process/opening.ts, the only file that joins the peer's core to libp2p and Node.
 *
 * `start` either leaves a running daemon or nothing at all: what it opened before a failure is closed again, in reverse order.
 * `stop` says goodbye, stops the threads, closes the sockets, releases the folder, within STOP_TIMEOUT_MS + STOP_GRACE_MS; idempotent. It may
 * come at any time: a start that goes on is given up. One start and one stop per daemon.
 */

import { hostname } from 'node:os'
import { join } from 'node:path'
import { newToken } from '../observe/dashboard/guard.ts'
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { MetricFiles } from '../observe/metrics/metric-files.ts'
import { withOwnNetwork } from '../peer/joining/create.ts'
import { obtainRun } from '../peer/joining/obtain.ts'
import { storeOnceConfirmed } from '../peer/joining/secret.ts'
import { Keeper } from '../peer/keeper.ts'
import { Peer } from '../peer/peer.ts'
import { learnerSettings, type PeerPorts, type Run } from '../peer/run/run.ts'
import type { SharingMode } from '../peer/sharing/mode.ts'
import { peerStatus } from '../peer/status.ts'
import { systemClock } from '../platform/node/clock.ts'
import { serveControl } from '../platform/node/control.ts'
import { systemLog } from '../platform/node/log.ts'
import { withSurvey } from '../platform/node/modules/surveyed.ts'
import { folderStorage } from '../platform/node/storage.ts'
import { Awake } from '../platform/node/system/awake.ts'
import { tryNetwork } from '../platform/node/threads/preflight.ts'
import { timeTask } from '../platform/node/threads/task-times.ts'
import { readInitialWeights } from '../policies/files/initial-weights.ts'
import type { Log } from '../ports/log.ts'
import type { PeerId } from '../ports/network.ts'
import type { Storage } from '../ports/storage.ts'
import { resumeCommand } from '../settings/machines/commands.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { loadAddresses } from '../store/addresses.ts'
import { nextIncarnation } from '../store/incarnation.ts'
import { loadSteps } from '../store/steps.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { watchCompany } from './company.ts'
import { swarmKeyOf } from './control/access-files.ts'
import { agentCommands } from './control/agents.ts'
import { Bans } from './control/bans.ts'
import { controlCommands, type Keys } from './control/control-commands.ts'
import { invitation } from './control/inviting.ts'
import type { Doorkeeper } from './control/keeping-out.ts'
import { meet } from './control/meeting.ts'
import { keepPolicies, type PolicyKeeping } from './control/policies.ts'
import { type Dashboard, openDashboard } from './dashboard.ts'
import { watchFolder } from './emptied-folder.ts'
import { warnOfEnvironment } from './environment-warnings.ts'
import { warnOfEngine, warnOfReplay, watchActors, watchEpisodes, watchReturns } from './learner-warnings.ts'
import { watchLine } from './line-warning.ts'
import { Listeners } from './listeners.ts'
import { observedPeer, shownSettings } from './observed.ts'
import { watchSize } from './outgrown.ts'
import { Life } from './process/life.ts'
import { type Opened, type Opener, openFolder, openPorts } from './process/opening.ts'
import { identityInUse, isFolderLost, learnerIsWell, watchUntil } from './process/reasons-to-leave.ts'
import { meetAtRendezvous } from './process/rendezvous.ts'
import { RecordKeeper } from './record-keeper.ts'
import { keepSnapshots } from './snapshot-keeper.ts'
import { type Tabs, tabLink } from './tabs.ts'
import { withSystemAdvice } from './unreached.ts'

/** One peer of a run as a program holds it. It starts once and stops once. */
export interface PeerDaemon {
  /** Resolves when the peer learns (or holds, waiting for others); rejects with a GrapevineError that says why not, or with the reason of `signal`. */
  start(signal?: AbortSignal): Promise<void>
  stop(reason?: string): Promise<void>
  /** The returned function unsubscribes. */
  on(listener: (event: PeerEvent) => void): () => void
  /** What happens from now on, for `for await`; ends when the peer has stopped. */
  readonly events: AsyncIterable<PeerEvent>
  status(): PeerStatus
  /** Settles once everything is undone: resolves when `until` was reached or `stop` was called, rejects when the learner failed for good. */
  readonly finished: Promise<{ readonly reason: string }>
  /** The folder in use; null before it is open. */
  readonly dataDir: string | null
  /** null without one. */
  readonly dashboard: Dashboard | null
  /** The link with which a browser takes part, with the key of a private swarm; absent or null: none can. */
  readonly tabLink?: string | null
  /**
   * The invite token, with the run's secret where this peer has it, and with a swarm key that came in a token: whoever joins with it is trusted.
   * Absent or null: it does not run, or listens nowhere.
   */
  readonly invitation?: string | null
}

export interface DaemonOverrides {
  readonly log?: Log
  /** Called in the place of `stop` when a goal is reached or a command asks for it. `all`: peers that were launched are meant too. */
  readonly end?: (reason: string, all: boolean) => void
  /** Is given a function that adds the owner's own events to the run's record. */
  readonly shown?: (record: (event: PeerEvent) => void) => void
}

export function createPeer(settings: PeerSettings, overrides: DaemonOverrides = {}): PeerDaemon {
  return new Daemon(settings, overrides)
}

class Daemon implements PeerDaemon {
  readonly #life: Life
  #settings: PeerSettings
  readonly #log: Log
  readonly #end: NonNullable<DaemonOverrides['end']>
  readonly #listeners: Listeners
  readonly #startedAtMs = systemClock.now()
  #dataDir: string | null = null
  #dashboard: Dashboard | null = null
  #tabLink: string | null = null
  #invite: (() => string) | null = null
  #chosen: SharingMode | undefined
  #peer: Peer | null = null
  #ports: Opened['ports'] | null = null

  readonly #emit = (event: PeerEvent) => {
    // Whatever may not be written to a folder that is another's is no news of its own.
    if (event.event === 'warning' && isFolderLost(this.#life.failure?.error)) return
    this.#listeners.tell(event)
  }
  readonly #warn = (code: string, message: string) => this.#emit({ event: 'warning', code, message })
  readonly #record = new RecordKeeper({ clock: systemClock, warn: this.#warn })

  constructor(settings: PeerSettings, overrides: DaemonOverrides) {
    this.#settings = settings
    this.#log = this.#record.following(overrides.log ?? systemLog({ level: 'warn', json: true }))
    this.#end = overrides.end ?? ((reason) => void this.stop(reason))
    this.#listeners = new Listeners(this.#log)
    this.#life = new Life(systemClock, this.#log)
    this.on((event) => this.#record.take(event))
    overrides.shown?.((event) => this.#record.take(event))
  }

  get finished(): Promise<{ readonly reason: string }> {
    return this.#life.finished
  }

  get dataDir(): string | null {
    return this.#dataDir
  }

  get dashboard(): Dashboard | null {
    return this.#dashboard
  }

  get tabLink(): string | null {
    return this.#tabLink
  }

  get invitation(): string | null {
    return this.#invite === null || this.#ports?.network.addresses().length === 0 ? null : this.#invite()
  }

  on(listener: (event: PeerEvent) => void): () => void {
    return this.#listeners.add(listener)
  }

  get events(): AsyncIterable<PeerEvent> {
    return this.#listeners.stream()
  }

  start(signal: AbortSignal = new AbortController().signal): Promise<void> {
    return this.#life.start(signal, (leaving) => this.#start(leaving))
  }

  stop(reason = 'stopped'): Promise<void> {
    // Short runs leave figures, too.
    if (this.#life.reason === null) this.#peer?.tellStats()
    return this.#life.stop(reason, () => {
      this.#listeners.tellLast({ event: 'stopped', reason, steps: this.#peer?.run.learner.progress().steps ?? 0 })
    })
  }

  status(): PeerStatus {
    if (this.#peer === null || this.#ports === null) {
      throw new GrapevineError('not_running', 'local', 'This peer is not running: await start() first.')
    }
    const status = peerStatus(this.#peer, this.#ports, systemClock.now() - this.#startedAtMs, this.#chosen)
    const { stalledMs, lagMs } = this.#ports.clock
    const memoryBytes = process.memoryUsage.rss()
    return { ...status, counters: { ...status.counters, memoryBytes, eventLoopLagMs: lagMs(), stalledMs: stalledMs() } }
  }

  async #start(signal: AbortSignal): Promise<void> {
    const given = this.#settings
    const planned = 'newRun' in given.run ? await withOwnNetwork(await withSurvey(given), tryNetwork) : given
    const settings = await meetAtRendezvous(planned, { clock: systemClock, closers: this.#life.closers, warn: this.#warn, signal })
    this.#settings = settings
    const opener: Opener = {
      ...{ settings, life: this.#life, log: this.#log, signal },
      on: (listener) => this.on(listener),
      stop: (reason) => void this.stop(reason),
      fail: (error, reason) => this.#fail(error, reason),
    }
    const owned = await openFolder(opener)
    const { path: folder, verify } = owned
    this.#dataDir = folder
    signal.throwIfAborted()
    const storage = folderStorage(folder, undefined, verify)
    void watchFolder(owned, storage, this.#warn, () => resumeCommand(settings, folder, this.#peer?.run.manifest ?? null))
    this.#life.closers.push(() => this.#record.flush())
    const bans = await Bans.load(storage, systemClock)
    const swarmKey = await swarmKeyOf(settings.swarmKey)
    const { ports, tabs, link } = await openPorts(opener, storage, bans, swarmKey)
    this.#ports = ports
    const { network } = ports
    const { run, joined, secret, trust, chosen } = await obtainRun({
      settings,
      ports,
      folder,
      readWeights: readInitialWeights,
      timeTask,
      signal,
      warn: this.#warn,
    }).catch((error: unknown) => Promise.reject(withSystemAdvice(error)))
    signal.throwIfAborted()
    this.#chosen = chosen
    this.#watchLearner(run)
    warnOfEngine(run, settings.deterministic, this.#emit)
    warnOfReplay(run, this.#emit)
    warnOfEnvironment(run, settings, this.#warn)
    const incarnation = await nextIncarnation(storage, systemClock.unixSeconds())
    const stored = await loadAddresses(storage, run.id)
    const knownSteps = await loadSteps(storage, run.id)
    signal.throwIfAborted()
    const knownAddresses = [...new Set([...('join' in settings.run ? settings.run.join : []), ...stored])]
    const name = settings.peerName ?? hostname()
    const awake = new Awake((message) => this.#emit({ event: 'awake', message }))
    this.#life.closers.push(() => awake.close())
    const peer = new Peer(run, ports, {
      incarnation,
      minPeriodMs: settings.minPeriodMs,
      knownAddresses,
      knownSteps,
      endsAtTotal: 'total' in settings.until,
      waitForPeers: settings.waitForPeers,
      trust,
      credential: { secret, name },
      strictQuotas: settings.strictQuotas,
      observing: settings.observe,
      evaluation: evaluationOf(run, settings, network.id),
      adopted: joined,
      onUsurped: () => this.#fail(identityInUse(), 'identity in use'),
      onLearning: (isLearning) => awake.keep(isLearning),
      emit: this.#emit,
    })
    this.#peer = peer
    this.#life.closers.push(storeOnceConfirmed(settings.run, run.id, peer.trusted, storage, this.#warn))
    const keeper = new Keeper({
      run,
      ports,
      settings,
      incarnation,
      addresses: () => peer.addressBook(),
      othersSteps: () => peer.swarmSteps.byPeer(),
      pathOf: (name) => join(folder, name),
      emit: this.#emit,
    })
    if (link !== null) link.save = () => keeper.checkpoint()
    const policies = await keepPolicies({ peer, ports, secret, keeper }, name, settings.swarmKey)
    this.#life.closers.push(() => keeper.giveUp())
    this.#life.closers.push(async () => {
      // What a learner that failed holds is nothing to go on from. Saving and the goodbye do not wait for each other: time is short.
      const isWell = this.#life.failure === null || learnerIsWell(this.#life.failure.error)
      await Promise.all([keeper.end(isWell), policies.stop(), peer.stop()])
    })
    await this.#beginRecord(peer, storage, incarnation)
    const door = { peer, network, bans }
    this.#invite = () => invitation(door, settings.swarmKey !== null && 'hex' in settings.swarmKey, swarmKey, secret)
    await this.#serveControl(folder, door, keeper, { swarmKey, secret }, policies)
    signal.throwIfAborted()
    this.#writeMetrics(peer, storage)
    await this.#serveDashboard(door, keeper, storage, ports)
    signal.throwIfAborted()
    const http = this.#dashboard?.url ?? null
    const browsers = this.#openTabs(tabs, door, swarmKey)
    const { machine } = run.learner.describe()
    this.#emit({ event: 'listening', addresses: network.addresses(), peer: network.id, run: run.id, http, ...browsers, machine })
    link?.say({
      ready: { run: run.id, addresses: network.addresses(), invitation: this.invitation, dashboard: http, dataDir: folder },
    })
    if (joined !== null) {
      this.#emit({ event: 'joined', run: run.id, from: joined.from, version: joined.version, digest: joined.digest })
    }
    this.#life.closers.push(watchLine(network, systemClock, this.#emit))
    // Nobody can join a run that its creator could not bring back after a power cut.
    if (!run.joined) await keeper.checkpoint()
    this.#life.closers.push(await keepSnapshots(peer, keeper, ports))
    signal.throwIfAborted()
    await peer.start()
    keeper.start()
    const company = { alive: () => peer.alive, known: knownAddresses.length, dataDir: folder, clock: ports.clock, emit: this.#emit }
    this.#life.closers.push(watchCompany({ ...company, on: (listener) => this.on(listener) }))
    const size = { manifest: run.manifest, alive: () => peer.alive, dataDir: folder, settings, emit: this.#emit }
    this.#life.closers.push(watchSize({ ...size, on: (listener) => this.on(listener) }))
    const compared = { status: () => this.status(), clock: ports.clock, emit: this.#emit }
    this.#life.closers.push(watchReturns(run, { ...compared, on: (listener) => this.on(listener) }))
    this.#life.closers.push(peer.onEvaluated((evaluated) => keeper.evaluated(evaluated)))
    const ends = { stop: (reason: string) => this.#end(reason, true), fail: (error: unknown) => this.#fail(error, 'failed') }
    this.#life.closers.push(watchUntil(settings.until, systemClock, peer, { ...ends, warn: this.#warn }))
  }

  /** What the event that says so tells of it: the link, without the key of a private swarm. */
  #openTabs(tabs: Tabs | null, door: Doorkeeper, swarmKey: Uint8Array | null): { readonly browsers?: string } {
    if (tabs === null) return {}
    tabs.open(door.peer.run.id)
    this.#tabLink = tabLink(door, swarmKey)
    const browsers = tabLink(door, null)
    return browsers === null ? {} : { browsers }
  }

  /** What a report of the run will show. */
  async #beginRecord({ run }: Peer, storage: Storage, incarnation: number): Promise<void> {
    const { peer, version } = this.status()
    await this.#record.begin({
      storage,
      run: { peer, run: run.id, version, manifest: run.manifest, settings: shownSettings(this.#settings) },
      incarnation,
      steps: run.learner.progress().steps,
      status: () => this.status(),
      onProgress: (listener) => run.learner.onProgress(({ steps, returnMean }) => listener(steps, returnMean)),
      statistics: () => run.learner.progress().statistics,
    })
    this.#life.closers.push(() => this.#record.end(this.#life.reason))
  }

  #watchLearner(run: Run): void {
    this.#life.closers.push(watchEpisodes(run, this.#emit))
    this.#life.closers.push(watchActors(run, this.#settings.actors, this.#emit))
    run.learner.failed.catch((error: unknown) => this.#fail(error, 'failed'))
  }

  #fail(error: unknown, reason: string): void {
    const code = error instanceof GrapevineError ? error.code : 'learner_failed'
    this.#emit({ event: 'error', code, message: messageOf(error) })
    this.#life.fail(error)
    void this.stop(reason)
  }

  async #serveControl(dataDir: string, door: Doorkeeper, keeper: Keeper, keys: Keys, policies: PolicyKeeping): Promise<void> {
    const commands = controlCommands(door, keys, {
      status: () => this.status(),
      // The answer goes out first; the asker then waits for the folder's lock to be free.
      stop: (all) => {
        systemClock.after(10, () => this.#end('asked to stop', all))
      },
      meet: (address) => meet(door.peer.run, this.#ports!, address),
      checkpoint: () => keeper.checkpoint(),
    })
    const control = await serveControl(dataDir, { ...commands, policies: policies.command, ...agentCommands(this.#settings.modules) })
    this.#life.closers.push(() => control.close())
  }

  #writeMetrics(peer: Peer, storage: Storage): void {
    const kinds = this.#settings.metrics
    if (kinds.length === 0) return
    const files = new MetricFiles({
      kinds,
      storage,
      unixSeconds: () => systemClock.unixSeconds(),
      statistics: () => peer.run.learner.progress().statistics,
      failed: (message) => this.#warn('metrics_not_written', message),
    })
    this.#life.closers.push(() => files.written())
    this.#life.closers.push(this.on((event) => files.take(event)))
  }

  async #serveDashboard(door: Doorkeeper, keeper: Keeper, storage: Storage, ports: PeerPorts): Promise<void> {
    const { http } = this.#settings
    if (http === null) return
    const { peer } = door
    const { manifest } = peer.run
    const learner = 'program' in manifest ? null : learnerSettings(manifest, this.#settings, ports.network.id, peer.run.joined)
    const observed = observedPeer(door, ports, this.#settings, {
      status: () => this.status(),
      on: (listener) => this.on(listener),
      stop: () => this.#end('asked to stop', false),
      checkpoint: () => keeper.checkpoint(),
      learner,
    })
    this.#dashboard = await openDashboard(observed, http, newToken(), storage, this.#life.closers)
  }
}

function evaluationOf(run: Run, settings: PeerSettings, self: PeerId) {
  const { evalEvery: everySteps } = settings
  return everySteps === null ? null : { everySteps, settings: learnerSettings(run.manifest, settings, self, run.joined) }
}
