/**
 * The daemon: a peer with sockets, threads and a data folder. This file and process/opening.ts connect the peer's core to libp2p and Node.
 *
 * `start` either leaves a running daemon or nothing at all: after a failure, it closes what it opened, in reverse order. `stop` notifies
 * the other peers, stops the threads, closes the sockets and releases the folder, within SETTLE_MS + LAST_SAVE_MS + STOP_TIMEOUT_MS +
 * STOP_GRACE_MS. It is idempotent, and aborts a start that is in progress. A daemon can be started and stopped only once.
 */

import { hostname } from 'node:os'
import { join } from 'node:path'
import { ENGINES } from '../engines/capabilities.ts'
import type { KernelBuild } from '../engines/wasm/kernels/load.ts'
import { nativeObstacle } from '../engines/wasm/kernels/native.ts'
import { declareSingle } from '../envs/life/single.ts'
import { optionsHere } from '../envs/python/tasks/arguments.ts'
import { takesAttributes } from '../envs/python/tasks/attributes.ts'
import { singleOf } from '../learn/instance-limits.ts'
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { withOwnNetwork } from '../peer/joining/create.ts'
import { obtainRun } from '../peer/joining/obtain.ts'
import { trustsAll } from '../peer/joining/own-trust.ts'
import { storeOnceConfirmed } from '../peer/joining/secret.ts'
import { Keeper, keepsReplay } from '../peer/keeper.ts'
import { SETTLE_MS } from '../peer/limits.ts'
import { defaultName, withNames } from '../peer/membership/names.ts'
import { Peer } from '../peer/peer.ts'
import { attributesName, learnerSettings, type PeerPorts } from '../peer/run/run.ts'
import { peerStatus } from '../peer/status.ts'
import { systemClock } from '../platform/node/clock.ts'
import { systemLog } from '../platform/node/log.ts'
import { bringBack, rescue } from '../platform/node/rescue.ts'
import { folderStorage } from '../platform/node/storage.ts'
import { Awake } from '../platform/node/system/awake.ts'
import { tryNetwork } from '../platform/node/threads/preflight.ts'
import { timeTask } from '../platform/node/threads/task-times.ts'
import type { StatedEnvironment } from '../ports/files.ts'
import type { HostRow } from '../ports/hosts.ts'
import type { Log } from '../ports/log.ts'
import { requireClearRun } from '../saved/meant-run.ts'
import { resumeCommand, takingAdvice, verdictAdvice } from '../settings/machines/commands.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { loadAddresses } from '../store/addresses.ts'
import { baselinesStore } from '../store/baselines.ts'
import { listCheckpoints } from '../store/checkpoints.ts'
import { loadDeadline } from '../store/deadline.ts'
import { launchedRows } from '../store/hosts.ts'
import { nextIncarnation } from '../store/incarnation.ts'
import { openLedger } from '../store/ledger.ts'
import { digitsOf } from '../store/numbered-files.ts'
import { savePort } from '../store/port.ts'
import { loadRunAccess } from '../store/run-access.ts'
import { caller, flagsText } from '../util/advice.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { configureNative } from '../util/tensorflow-installation.ts'
import { beginRecord } from './begin-record.ts'
import type { DaemonOverrides, PeerDaemon } from './contract.ts'
import { swarmKeyOf } from './control/access-files.ts'
import { Bans } from './control/bans.ts'
import { keepClosed, withRememberedAccess } from './control/closed-run.ts'
import { invitation } from './control/inviting.ts'
import { keepPolicies } from './control/policies.ts'
import { CurriculumWatch } from './curriculum.ts'
import { type Dashboard, openDashboard } from './dashboard.ts'
import { Demonstrations } from './demonstrations.ts'
import { EvalEnv } from './eval-env/eval-env.ts'
import { evaluationOf } from './evaluation-choice.ts'
import { TrainingFiles } from './files/training-files.ts'
import { Findings } from './findings.ts'
import { bestInitialWeights, withInitialPolicy } from './initial-policy.ts'
import { openControl, writeMetrics } from './interfaces.ts'
import { kernelsInUse } from './kernels.ts'
import { unsavedError } from './last-save.ts'
import { Listeners } from './listeners.ts'
import { PeerIndices, whileChecking } from './peer-indices.ts'
import { givenEnvironment, privateValues, publicEvent, publicLog, withArgumentsFile } from './private-values.ts'
import { Life } from './process/life.ts'
import { type Opened, type Opener, openFolder, openPorts } from './process/opening.ts'
import {
  concludeBriefly,
  identityInUse,
  isFolderLost,
  learnerIsWell,
  VERDICT_TIME,
  watchUntil,
  withContinuation,
} from './process/reasons-to-leave.ts'
import { meetAtRendezvous } from './process/rendezvous.ts'
import { RecordKeeper } from './record-keeper.ts'
import { withRunEnvironment } from './run-environment.ts'
import type { Running } from './running.ts'
import { type Passed, passGate } from './sample/gate.ts'
import { type SampleWatch, watchSample } from './sample/watch.ts'
import { keepSnapshots } from './snapshot-keeper.ts'
import { Summariser } from './summary/summary.ts'
import { withSharing, withSurvey } from './surveyed.ts'
import { tabLink } from './tabs.ts'
import { watchFolder } from './warnings/emptied-folder.ts'
import { warnOfIdleSettings } from './warnings/idle-settings.ts'
import { tellKeptSettings } from './warnings/kept-settings.ts'
import { withSystemAdvice } from './warnings/unreached.ts'
import { watchLearner, watchSwarm } from './warnings/watchers.ts'

export function createPeer(settings: PeerSettings, overrides: DaemonOverrides = {}): PeerDaemon {
  return new Daemon(settings, overrides)
}

class Daemon implements PeerDaemon {
  readonly #life: Life
  #settings: PeerSettings
  readonly #overrides: DaemonOverrides
  readonly #log: Log
  readonly #end: NonNullable<DaemonOverrides['end']>
  readonly #listeners: Listeners
  readonly #startedAtMs = systemClock.now()
  dataDir: string | null = null
  rescuedIn: string | null = null
  dashboard: Dashboard | null = null
  tabLink: string | null = null
  #invite: (() => string) | null = null
  #peer: Peer | null = null
  /** Writes the last checkpoint. Null until the peer trains, and once that has succeeded or failed. */
  #saveLast: (() => Promise<void>) | null = null
  /** The run's environment, once the run is known. */
  #environment: StatedEnvironment | undefined
  #kernels: Pick<PeerStatus, 'kernels'> = {}
  /** The peers launched with `--hosts`, as the data folder listed them at the start. */
  #launched: readonly HostRow[] = []
  #ports: Opened['ports'] | null = null
  #summariser: Summariser | null = null
  #curriculum: CurriculumWatch | null = null
  #sample: SampleWatch | null = null
  /** Evaluates the policy after a signal. Null until the peer has started. */
  #judgeInterrupted: (() => Promise<void>) | null = null

  readonly #privateValues = () => privateValues(this.#settings, this.#environment ?? givenEnvironment(this.#settings))
  readonly #emit = (told: PeerEvent) => {
    const event = publicEvent(told, this.#privateValues)
    // Once another daemon has taken over the data folder, every write fails. An error event has already said so, so drop the warnings.
    if (event.event === 'warning' && isFolderLost(this.#life.failure?.error)) return
    this.#peer?.ledger.own.noteEvent(event)
    const isNamed = event.event === 'warning' && this.#peer !== null
    this.#listeners.tell(isNamed ? { ...event, message: withNames(event.message, this.#peer!.membership.names()) } : event)
  }
  readonly #findings: Findings
  /** Throws a finding that ends this peer. */
  readonly #warn = (code: string, message: string) => this.#findings.apply(code, message)
  readonly #record = new RecordKeeper({ clock: systemClock, warn: this.#warn })

  constructor(settings: PeerSettings, overrides: DaemonOverrides) {
    this.#settings = settings
    this.#overrides = overrides
    this.#findings = new Findings(settings.accept, (code, message) => this.#emit({ event: 'warning', code, message }))
    this.#log = publicLog(this.#record.following(overrides.log ?? systemLog({ level: 'warn', json: true })), this.#privateValues)
    this.#end = overrides.end ?? ((reason) => void this.stop(reason))
    this.#listeners = new Listeners(this.#log)
    this.#life = new Life(systemClock, this.#log)
    this.on((event) => this.#record.take(event))
    overrides.shown?.((event) => this.#record.take(publicEvent(event, this.#privateValues)))
  }

  get settings(): PeerSettings {
    return this.#settings
  }

  get finished(): Promise<{ readonly reason: string }> {
    return this.#life.finished
  }

  get attributesName(): string | undefined {
    return this.#peer ? attributesName(this.#peer.run.manifest) : undefined
  }

  get attributeCalls(): number {
    return this.#curriculum?.calls ?? 0
  }

  get owesCheckpoint(): boolean {
    return this.#saveLast !== null
  }

  get invitation(): string | null {
    return this.#invite === null || this.#ports?.network.addresses().length === 0 ? null : this.#invite()
  }

  async untilCompared(peers: readonly string[]): Promise<void> {
    await this.#sample?.untilCompared(peers)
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
    const peer = this.#peer
    const stopped = () => this.#listeners.tellLast({ event: 'stopped', reason, steps: this.#peer?.run.learner.progress().steps ?? 0 })
    return this.#life.stop(reason, stopped, peer === null ? undefined : () => this.#conclude(peer, reason))
  }

  /**
   * Emits the final statistics, saves, and emits the summary. Training is ended first, so that all three have the same step count.
   */
  async #conclude({ run, stats }: Peer, reason: string): Promise<void> {
    const beganAtMs = systemClock.now()
    stats.endTraining()
    if (reason === 'interrupted' && this.#life.failure === null) await this.#judgeInterrupted?.()
    // The learner has been asked to pause for the evaluation, so that time counts towards the wait for its iteration.
    const replayMs = keepsReplay(run, this.#settings) ? SETTLE_MS.withReplay - (systemClock.now() - beganAtMs) : 0
    await run.learner.settle?.(Math.max(SETTLE_MS.usual, replayMs))
    stats.tell()
    await this.#saveLast?.()
    this.#saveLast = null
    const summary = this.#summariser?.of(this.status(), this.#life.failure === null || this.rescuedIn !== null ? reason : 'failed')
    if (summary?.reason) this.#emit({ event: 'summary', ...summary })
  }

  status(): PeerStatus {
    if (this.#peer === null || this.#ports === null) {
      throw new GrapevineError('not_running', 'local', 'This peer is not running: await start() first.')
    }
    const launched = this.#overrides.launched?.() ?? this.#launched
    const status = peerStatus(this.#peer, this.#ports, systemClock.now() - this.#startedAtMs, launched)
    const { stalledMs, lagMs } = this.#ports.clock
    const memoryBytes = process.memoryUsage.rss()
    const whole = {
      ...status,
      ...this.#kernels,
      counters: { ...status.counters, memoryBytes, eventLoopLagMs: lagMs(), stalledMs: stalledMs() },
    }
    const summary = this.#summariser?.of(whole, this.#life.reason)
    return summary === undefined ? whole : { ...whole, summary }
  }

  async #start(signal: AbortSignal): Promise<void> {
    const given = this.#settings
    if (ENGINES[given.engine].backends) configureNative(given)
    const planned =
      'newRun' in given.run
        ? await withOwnNetwork(
            await withInitialPolicy(await whileChecking(given, () => withSurvey(given, this.#overrides.doing, true))),
            tryNetwork,
          )
        : given
    const files = new TrainingFiles()
    if ('newRun' in planned.run) files.find(planned.run.newRun.environment, planned.run.newRun.environmentOptions, planned.modules)
    const evalEnv = await EvalEnv.load(planned)
    let settings = await meetAtRendezvous(planned, { clock: systemClock, closers: this.#life.closers, warn: this.#warn, signal })
    this.#settings = settings
    const opener: Opener = {
      ...{ settings, life: this.#life, log: this.#log, warn: this.#warn, link: this.#overrides.link, signal },
      on: (listener) => this.on(listener),
      stop: (reason) => void this.stop(reason),
      fail: (error, reason) => this.#fail(error, reason),
    }
    const owned = await openFolder(opener, this.#overrides.folder)
    const { path: folder, verify } = owned
    this.dataDir = folder
    signal.throwIfAborted()
    await bringBack(folder)
    // A call of `train` cannot name a run, and a job at a rendezvous must start unattended.
    const isContinued = settings.continues && settings.rendezvous === undefined && caller() === 'shell'
    if ('resume' in settings.run ? !settings.run.runDigits : isContinued)
      await requireClearRun(folder, (digits) => flagsText({ resume: digits, 'data-dir': settings.dataDir ?? folder }))
    const storage = folderStorage(folder, undefined, verify)
    void watchFolder(owned, storage, this.#warn, () => resumeCommand(settings, folder, this.#peer?.run.manifest ?? null))
    this.#life.closers.push(() => this.#record.flush())
    const indices = new PeerIndices(settings, storage, signal, this.#warn)
    this.#life.closers.push(() => indices.claim.release())
    await indices.beforeRun()
    const bans = await Bans.load(storage, systemClock)
    settings = await withRememberedAccess(settings, folder, signal)
    this.#settings = settings
    const swarmKey = await swarmKeyOf(settings.swarmKey)
    const { ports, tabs, link, allowOnly } = await openPorts({ ...opener, settings }, storage, bans, swarmKey)
    this.#ports = ports
    const { network } = ports
    const demonstrations = new Demonstrations({ settings, ports, signal, warn: this.#warn })
    this.#life.closers.push(() => files.look())
    const workers = evalEnv.checking(files.watching(ports.workers, folder))
    const withEnvironment: PeerPorts['withEnvironment'] = async (own, manifest, id, stored) => {
      await indices.enter(id, manifest)
      declareSingle(singleOf(manifest))
      const loaded = await withRunEnvironment(own, manifest.environment, stored)
      settings = { ...settings, modules: loaded.modules }
      this.#settings = settings
      return loaded
    }
    let passed: Passed | null = null
    const compare: PeerPorts['compare'] = async (entered, own) => {
      passed = await passGate(entered, own, { ...this.#overrides, ports, dataDir: folder, findings: this.#findings, signal })
      const { environment } = entered.manifest
      files.find(environment.id, optionsHere(environment, own.environmentOptions), own.modules)
    }
    const { run, joined, secret, isNew } = await obtainRun({
      settings,
      ports: {
        ...ports,
        workers,
        withDemonstrations: demonstrations.forLearner,
        withEnvironment,
        compare,
        withSharing: (own, manifest) => withSharing(own, manifest, this.#overrides.doing),
      },
      folder,
      readWeights: (path, warn) => bestInitialWeights(settings, { path, warn, fetchHosts: this.#overrides.fetchHosts }),
      timeTask,
      signal,
      warn: this.#warn,
    }).catch((error: unknown) => Promise.reject(withSystemAdvice(error)))
    await this.#findings.enter(run, storage)
    if (settings.announce.length === 0) await savePort(storage, network.addresses())
    settings = withArgumentsFile(await keepClosed({ ...settings, accept: this.#findings.accepted }, storage, folder, run.id), run, folder)
    this.#settings = settings
    this.#environment = run.manifest.environment
    await allowOnly(settings.allow)
    if (!run.manifest.program) await indices.settle(run.id, run.manifest)
    const cloned = await demonstrations.clone(run)
    signal.throwIfAborted()
    const common = { settings, closers: this.#life.closers, on: opener.on, emit: this.#emit, warn: this.#warn }
    warnOfIdleSettings(run, { isNew, implied: this.#overrides.implied }, common)
    if (!isNew) tellKeptSettings(run.manifest, common)
    watchLearner(run, common)
    run.learner.failed.catch((error: unknown) => this.#fail(error, 'failed'))
    const incarnation = await nextIncarnation(storage, systemClock.unixSeconds())
    const stored = await loadAddresses(storage, run.id)
    // These rows are never updated, and a frozen (unresponsive) peer may recover. So frozen peers are left out here, and their state comes
    // from their heartbeats alone.
    this.#launched = (await launchedRows(storage, run.id)).filter(({ state }) => state !== 'frozen')
    const { ledger } = await openLedger(storage, run.id, this.#warn)
    const chosen = await evaluationOf(
      run,
      settings,
      network.id,
      await evalEnv.of(run, settings, ports, this.#warn),
      this.#overrides.keepsBest,
    )
    signal.throwIfAborted()
    const knownAddresses = [...new Set([...('join' in settings.run ? settings.run.join : []), ...stored])]
    const name = (await loadRunAccess(storage, run.id)).name ?? defaultName(hostname(), network.id)
    const [evaluation, unevaluated] =
      typeof chosen === 'string' ? [null, chosen] : [files.minding(chosen, 'plateau' in settings.until, folder, this.#warn), null]
    const awake = new Awake((message) => this.#emit({ event: 'awake', message }))
    this.#life.closers.push(() => awake.close())
    const peer = new Peer(
      run,
      { ...ports, workers },
      {
        incarnation,
        minPeriodMs: settings.minPeriodMs,
        averageGradients: settings.averageGradients,
        knownAddresses,
        ledger: { stored: ledger, until: settings.until },
        endsAtTotal: 'total' in settings.until,
        threshold: (run.manifest.program ? settings : learnerSettings(run.manifest, settings, network.id, run.joined)).threshold,
        successRate: settings.until.kind === 'success' ? settings.until.rate : null,
        waitForPeers: settings.waitForPeers,
        trust: trustsAll(settings),
        credential: { secret, name },
        strictQuotas: settings.strictQuotas,
        observing: settings.observe,
        evaluation,
        adopted: joined,
        onIdentityTaken: () => this.#fail(identityInUse(), 'identity in use'),
        onLearning: (isLearning) => awake.keep(isLearning),
        emit: this.#emit,
      },
    )
    this.#peer = peer
    const isOneOfSeveral = (await listCheckpoints(storage)).some((saved) => !run.id.startsWith(saved.run))
    const digits = isOneOfSeveral ? digitsOf(run.id) : undefined
    const exportAdvice = takingAdvice(settings, settings.dataDir ?? folder, run.environment?.id ?? '', digits)
    const evaluationAdvice = evaluation?.playsBaselines
      ? verdictAdvice(settings, settings.dataDir ?? folder, run.manifest, digits)
      : undefined
    this.#summariser = new Summariser(peer, unevaluated, exportAdvice, evaluationAdvice, this.#warn)
    this.#summariser.leftOut = () => this.#sample?.leftOut() ?? []
    const { machine, kernels } = run.learner.describe()
    if (kernels !== undefined) this.#kernels = { kernels: kernelsInUse(kernels as KernelBuild, nativeObstacle(), settings.deterministic) }
    this.#life.closers.push(storeOnceConfirmed(settings.run, run.id, peer.trusted, storage, this.#warn))
    const keeper = new Keeper({
      run,
      ports,
      settings,
      incarnation,
      evaluates: evaluation !== null,
      needsSampling: () => peer.evaluations?.needsSampling,
      addresses: () => peer.membership.addressBook(),
      ledger: peer.ledger,
      learned: () => peer.learned(),
      runClock: peer.runClock,
      pathOf: (name) => join(folder, name),
      rescue: (save) => rescue(folder, run.id, save),
      emit: this.#emit,
    })
    if (run.environment !== null && takesAttributes(run.environment.id, settings.modules.length > 0)) {
      const changed = () => Promise.all([run.learner.restartEpisodeWindow(), keeper.forgetTrainingBest()])
      this.#curriculum = new CurriculumWatch(join(folder, attributesName(run.manifest)), changed, this.#warn)
      this.#life.closers.push(() => this.#curriculum!.close())
    }
    if (link !== null) link.save = () => keeper.checkpoint()
    const policies = await keepPolicies({ peer, ports, secret, keeper }, name)
    // The state of a learner that diverged or crashed is not saved.
    const isWell = () => this.#life.failure === null || learnerIsWell(this.#life.failure.error)
    this.#life.closers.push(async () => {
      await Promise.all([keeper.end(isWell()), policies.stop(), peer.stop()])
    })
    await beginRecord(this.#record, { peer, ports, settings, status: () => this.status() }, incarnation)
    this.#life.closers.push(() => this.#record.end(this.#life.reason))
    const end: Running['end'] = (reason, all) => void concludeBriefly(peer, keeper, systemClock).then(() => this.#end(reason, all))
    const running: Running = { ...common, end, peer, network, bans, ports, keeper, files, dataDir: folder, status: () => this.status() }
    this.#invite = () => invitation(running, settings.swarmKey !== null && 'hex' in settings.swarmKey, swarmKey, secret)
    await openControl(running, { swarmKey, secret }, policies, () => this.dashboard)
    signal.throwIfAborted()
    writeMetrics(running)
    this.dashboard = await openDashboard(running, this.#record.past)
    signal.throwIfAborted()
    const http = this.dashboard?.url ?? null
    tabs?.open(run.id)
    this.tabLink = tabs && tabLink(running, swarmKey)
    // Leave a private swarm's key out of the link in the event.
    const browsers = tabs && tabLink(running, null)
    this.#emit({
      event: 'listening',
      addresses: network.addresses(),
      peer: network.id,
      run: run.id,
      http,
      ...(browsers && { browsers }),
      machine,
      ...this.#kernels,
    })
    link?.say({
      ready: {
        run: run.id,
        addresses: network.addresses(),
        invitation: this.invitation,
        dashboard: http,
        dataDir: folder,
        joined: run.joined,
      },
    })
    if (joined !== null) {
      this.#emit({ event: 'joined', run: run.id, from: joined.from, version: joined.version, digest: joined.digest })
    }
    if (cloned !== null) this.#emit(cloned)
    // Save before anyone can join, so that the creator can resume the run after a power cut.
    if (!run.joined) await keeper.checkpoint()
    this.#life.closers.push(await keepSnapshots(peer, keeper, ports))
    const deadline = await loadDeadline(storage, run.id, systemClock)
    await peer.evaluations?.keepBaselinesIn(baselinesStore(storage, run.id))
    signal.throwIfAborted()
    peer.evaluations?.keepBestIn(keeper)
    const rehearsed = isNew && 'newRun' in planned.run ? planned.run.newRun.survey?.sample : undefined
    this.#sample = watchSample(running, { rehearsed, passed, fail: (error) => this.#fail(error, 'failed') })
    this.#sample?.start()
    await peer.start()
    keeper.start()
    this.#saveLast = async () => {
      const unsaved = isWell() ? await keeper.saveLast() : null
      if (unsaved !== null && 'folder' in unsaved) this.rescuedIn = unsaved.folder
      const error = unsaved && unsavedError(unsaved, settings, run.manifest, this.#warn)
      if (error !== null) this.#fail(error, 'failed')
    }
    this.#judgeInterrupted = () => concludeBriefly(peer, keeper, systemClock, VERDICT_TIME.signal)
    watchSwarm(running, knownAddresses.length)
    const settled = () => this.#summariser!.examiner.examine().then(() => this.#sample?.settled())
    const stop = (reason: string) => void settled().then(() => this.#end(reason, true))
    const concluding = () => {
      if (peer.evaluations?.obstacle === null) this.#overrides.doing?.('Evaluating the final policy.')
      void this.#summariser!.examiner.examine()
    }
    const ends = { concluding, stop, fail: (error: unknown) => this.#fail(error, 'failed') }
    this.#life.closers.push(watchUntil(settings.until, systemClock, peer, keeper, { ...ends, warn: this.#warn }, deadline))
  }

  #fail(cause: unknown, reason: string): void {
    const error = withContinuation(cause, this.#settings, this.#peer?.run.manifest, this.#settings.dataDir ?? this.dataDir ?? '')
    const code = error instanceof GrapevineError ? error.code : 'learner_failed'
    this.#emit({ event: 'error', code, message: messageOf(error) })
    this.#life.failure ??= { error }
    void this.stop(reason)
  }
}
