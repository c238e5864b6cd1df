import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { keepsReplay } from '../peer/keeper.ts'
import { SETTLE_MS } from '../peer/limits.ts'
import { withNames } from '../peer/membership/names.ts'
import type { Peer } from '../peer/peer.ts'
import { attributesName } from '../peer/run/run.ts'
import { peerStatus } from '../peer/status.ts'
import { systemLog } from '../platform/node/log.ts'
import type { StatedEnvironment } from '../ports/files.ts'
import type { HostRow } from '../ports/hosts.ts'
import type { Log } from '../ports/log.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { systemClock } from '../util/system-clock.ts'
import type { DaemonOverrides, PeerDaemon } from './contract.ts'
import type { CurriculumWatch } from './curriculum.ts'
import type { Dashboard } from './dashboard.ts'
import { Findings } from './findings.ts'
import { unsavedError } from './last-save.ts'
import { Listeners } from './listeners.ts'
import { givenEnvironment, privateValues, publicEvent, publicLog } from './private-values.ts'
import { Life } from './process/life.ts'
import { type Opened, openFolder } from './process/opening.ts'
import { concludeBriefly, isFolderLost, VERDICT_TIME, withContinuation } from './process/reasons-to-leave.ts'
import { RecordKeeper } from './record-keeper.ts'
import type { Running } from './running.ts'
import { type SampleWatch, watchSample } from './sample/watch.ts'
import { announce, type Interfaces, kernelsOf, openInterfaces } from './start/announce.ts'
import { assemblePeer, isWorthSaving, prepareSaving, summariserOf } from './start/assemble.ts'
import { saveEdit } from './start/edited.ts'
import { enterRun, prepareLearner } from './start/enter.ts'
import { openPlace } from './start/place.ts'
import { plan } from './start/plan.ts'
import type { Starting } from './start/starting.ts'
import { saveFirst, watchGoal } from './start/train.ts'
import type { Summariser } from './summary/summary.ts'
import { watchSwarm } from './warnings/watchers.ts'

export function createPeer(settings: PeerSettings, overrides: DaemonOverrides = {}): PeerDaemon {
  return new Daemon(settings, overrides)
}

class Daemon implements PeerDaemon {
  readonly #life: Life
  readonly #given: PeerSettings
  readonly #overrides: DaemonOverrides
  readonly #log: Log
  readonly #listeners: Listeners
  readonly #startedAtMs = systemClock.now()
  dataDir: string | null = null
  rescuedIn: string | null = null
  #starting: Starting | null = null
  #interfaces: Interfaces | null = null
  #peer: Peer | null = null
  /** The running peer, from when it trains until its last checkpoint has been written or has failed. */
  #unsaved: Running | null = null
  /** The run's environment, once the run is known. */
  #environment: StatedEnvironment | undefined
  #kernels: Pick<PeerStatus, 'kernels'> = {}
  /** The peers launched with `--hosts`, as the data folder listed them at the start. */
  #launched: readonly HostRow[] = []
  #ports: Opened['ports'] | null = null
  #summariser: Summariser | null = null
  #curriculum: CurriculumWatch | null = null
  #sample: SampleWatch | null = null

  readonly #privateValues = () => privateValues(this.settings, this.#environment ?? givenEnvironment(this.settings))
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
    this.#given = settings
    this.#overrides = overrides
    this.#findings = new Findings(settings.accept, (code, message) => this.#emit({ event: 'warning', code, message }))
    this.#log = publicLog(this.#record.following(overrides.log ?? systemLog({ level: 'warn', json: true })), this.#privateValues)
    this.#listeners = new Listeners(this.#log)
    this.#life = new Life(systemClock, this.#log)
    this.on((event) => this.#record.take(event))
    overrides.shown?.((event) => this.#record.take(publicEvent(event, this.#privateValues)))
  }

  get settings(): PeerSettings {
    return this.#starting?.settings ?? this.#given
  }

  get dashboard(): Dashboard | null {
    return this.#interfaces?.dashboard ?? null
  }

  get tabLink(): string | null {
    return this.#interfaces?.tabLink ?? null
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
    return this.#unsaved !== null
  }

  get invitation(): string | null {
    return this.#interfaces?.invite() ?? null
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
  async #conclude(peer: Peer, reason: string): Promise<void> {
    const { run, stats } = peer
    const beganAtMs = systemClock.now()
    stats.endTraining()
    if (reason === 'interrupted' && this.#life.failure === null && this.#unsaved !== null)
      await concludeBriefly(peer, this.#unsaved.keeper, systemClock, VERDICT_TIME.signal)
    // The learner has been asked to pause for the evaluation, so that time counts towards the wait for its iteration.
    const replayMs = keepsReplay(run, this.settings) ? SETTLE_MS.withReplay - (systemClock.now() - beganAtMs) : 0
    await run.learner.settle?.(Math.max(SETTLE_MS.usual, replayMs))
    stats.tell()
    if (this.#unsaved !== null) await this.#saveLast(this.#unsaved)
    this.#unsaved = null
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

  /** Each step is in start/. What a step returns is kept at once, because `stop`, `status` or an event may need it during the next. */
  async #start(signal: AbortSignal): Promise<void> {
    const starting = this.#beginStart(signal)
    const planned = await plan(starting)

    const owned = await openFolder(starting, this.#overrides.folder)
    this.dataDir = owned.path
    const place = await openPlace(starting, owned, () => this.#peer?.run.manifest ?? null)
    this.#ports = place.ports

    const entered = await enterRun(starting, planned, place)
    this.#environment = entered.run.manifest.environment
    const cloned = await prepareLearner(starting, place, entered)

    const assembled = await assemblePeer(starting, planned, place, entered)
    this.#launched = assembled.launched
    this.#kernels = kernelsOf(entered.run, starting.settings)
    this.#peer = assembled.peer
    this.#summariser = await summariserOf(starting, place, assembled)
    this.#summariser.leftOut = () => this.#sample?.leftOut() ?? []
    const saving = await prepareSaving(starting, place, entered, assembled, planned.files)
    const { running } = saving
    this.#curriculum = saving.curriculum

    this.#interfaces = await openInterfaces(starting, place, entered, saving)
    announce(running, place, entered, this.#interfaces)
    if (cloned !== null) this.#emit(cloned)

    await saveEdit(running, entered.passed)
    const isPretrained = entered.isNew === true && (starting.settings.initFrom !== null || cloned !== null)
    const deadline = await saveFirst(running, isPretrained, signal)
    const rehearsed = entered.isNew && planned.rehearsed
    this.#sample = watchSample(running, { rehearsed, passed: entered.passed, fail: (error) => this.#fail(error, 'failed') })
    this.#sample?.start()
    await running.peer.start()
    running.keeper.start()
    this.#unsaved = running
    watchSwarm(running, assembled.knownAddresses)
    watchGoal(starting, running, this.#summariser, this.#sample, deadline)
  }

  #beginStart(signal: AbortSignal): Starting {
    this.#starting = {
      ...{ settings: this.#given, overrides: this.#overrides, link: this.#overrides.link, signal },
      ...{ life: this.#life, log: this.#log, findings: this.#findings, record: this.#record, emit: this.#emit, warn: this.#warn },
      on: (listener) => this.on(listener),
      status: () => this.status(),
      end: this.#overrides.end ?? ((reason) => void this.stop(reason)),
      stop: (reason) => void this.stop(reason),
      fail: (error, reason) => this.#fail(error, reason),
    }
    return this.#starting
  }

  /** Writes the last checkpoint, elsewhere if the data folder cannot take it. */
  async #saveLast({ keeper, peer, settings }: Running): Promise<void> {
    const unsaved = isWorthSaving(this.#life) ? await keeper.saveLast() : null
    if (unsaved !== null && 'folder' in unsaved) this.rescuedIn = unsaved.folder
    const error = unsaved && unsavedError(unsaved, settings, peer.run.manifest, this.#warn)
    if (error !== null) this.#fail(error, 'failed')
  }

  #fail(cause: unknown, reason: string): void {
    const error = withContinuation(cause, this.settings, this.#peer?.run.manifest, this.settings.dataDir ?? this.dataDir ?? '')
    const code = error instanceof GrapevineError ? error.code : 'learner_failed'
    this.#emit({ event: 'error', code, message: messageOf(error) })
    this.#life.failure ??= { error }
    void this.stop(reason)
  }
}
