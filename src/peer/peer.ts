/**
 * One peer: a replica that learns and cooperates with others. It reaches the world only through ports, so the same code
 * runs in the daemon and, on virtual time, in the simulator.
 *
 * `start` announces the peer and begins to learn; `stop` announces its departure and ends every loop.
 */

import { chooseCooperation } from '../cooperation/choose.ts'
import type { Cooperation } from '../cooperation/types.ts'
import type { PeerEvent, SwarmTotals } from '../observe/events.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { PeerId } from '../ports/network.ts'
import type { Snapshot } from '../ports/replica.ts'
import type { StepsByPeer } from '../store/steps.ts'
import { within } from '../util/deadline.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { Gcra } from '../util/gcra.ts'
import { Averaging } from './averaging/averaging.ts'
import type { LedgerEntry } from './averaging/exchange/ledger.ts'
import { TOLD_REFUSALS } from './averaging/gate/limits.ts'
import type { Mass } from './averaging/strategies/push-sum-mass.ts'
import type { RoundOptions } from './averaging/strategies/strategy.ts'
import { type EvaluationListener, Evaluations } from './evaluations.ts'
import { GradientAveraging, gradientsOf } from './gradients/gradients.ts'
import type { Adopted } from './joining/adopt.ts'
import { compareLater } from './joining/source-check.ts'
import { StateServer } from './joining/state-server.ts'
import { LOOPS_END_MS } from './limits.ts'
import { Authors } from './membership/authors.ts'
import type { PeerContext } from './membership/context.ts'
import type { OwnCredential } from './membership/credentials.ts'
import { Membership, muted } from './membership/membership.ts'
import { SwarmSteps } from './membership/steps.ts'
import { type Granted, TrustedPeers, trustScope } from './membership/trusted.ts'
import { Observer } from './observer.ts'
import { roundsOf } from './rounds/rounds.ts'
import type { PeerPorts, Run } from './run/run.ts'
import { Snapshots } from './run/snapshots.ts'
import { searchOf } from './search/search.ts'
import { sharingOf } from './sharing/sharing.ts'
import { Stats } from './stats.ts'
import { Training } from './training.ts'
import { Turns } from './turns.ts'
import type { Way, WayContext } from './way.ts'

/** The ways of cooperating beside averaging. Each returns null in a run that does not use it. */
const WAYS: readonly ((context: WayContext) => Way | null)[] = [sharingOf, gradientsOf, roundsOf, searchOf]

export interface PeerOptions {
  readonly incarnation: number
  readonly minPeriodMs: number
  /** Absent: true. */
  readonly averageGradients?: boolean | undefined
  /** Number of peers beyond which `broadcast` rounds get proportionally longer, unless the manifest has one; absent: they never do. */
  readonly stretch?: number
  /** Addresses to keep trying: those of the join line and those stored earlier. */
  readonly knownAddresses: readonly string[]
  /** Other peers' steps, as stored earlier. */
  readonly knownSteps?: StepsByPeer
  /** Its learner stops at a total of all peers' steps. */
  readonly endsAtTotal?: boolean
  /** Training holds until this many others are alive. */
  readonly waitForPeers: number
  /** false: it trusts only those that prove the secret of `credential`. */
  readonly trust?: Granted
  readonly credential?: OwnCredential
  /** Quotas of authors per address hold for private and loopback addresses, too. */
  readonly strictQuotas?: boolean
  /** Evaluation every so many environment steps of this peer, of the replicas of a learner with these settings; absent: none. */
  readonly evaluation?: { readonly everySteps: number; readonly settings: LearnerSettings } | null
  /** `own` (when absent): rounds come at their own pace. `driven`: only when `round` is called, for lock step. */
  readonly pace?: 'own' | 'driven'
  /** All peers that take part, this one included, sorted: one shared view for lock step. When absent: those that were heard to be alive. */
  readonly view?: () => readonly PeerId[]
  /** Keeps the deltas of exchanges that never settle, so that `ledger` can be compared with the drift. */
  readonly keepDeltas?: boolean
  /** Follows the swarm: takes over others' snapshots, and neither learns nor averages. */
  readonly observing?: boolean
  /** The snapshot that was taken over when joining, and the beacons heard meanwhile. */
  readonly adopted?: Pick<Adopted, 'standing' | 'heard'> | null
  /** Another peer that began later has the identity of this one, so that others do not hear this one any more. May be called again. */
  readonly onUsurped?: () => void
  /** Learning begins or resumes (true), or is paused (false). */
  readonly onLearning?: (isLearning: boolean) => void
  readonly emit: (event: PeerEvent) => void
}

export class Peer {
  readonly run: Run
  /** Averaging, and the other ways that its run uses. */
  readonly ways: readonly Way[]
  readonly swarmSteps: SwarmSteps
  readonly #context: PeerContext
  readonly #options: PeerOptions
  readonly #membership: Membership
  readonly #averaging: Averaging
  readonly #observer: Observer | null
  readonly #stateServer: StateServer
  readonly #evaluations: Evaluations | null
  readonly #training: Training
  readonly #stats: Stats
  readonly #stopping = new AbortController()
  readonly #refusalEvents = new Gcra(TOLD_REFUSALS)
  #loops: Promise<unknown>[] = []
  #releases: (() => void)[] = []
  /** The learner is lost, and with it the run. */
  #learnerFailed = false

  constructor(run: Run, ports: PeerPorts, options: PeerOptions) {
    this.run = run
    this.#options = options
    const { learner } = run
    const { incarnation, minPeriodMs, evaluation, emit, observing = false } = options
    const driven = options.pace === 'driven'
    const authors = new Authors((author) => emit(muted(author)))
    const context: PeerContext = {
      ...ports,
      compute: ports.workers.compute,
      run,
      learner,
      snapshots: new Snapshots(learner, ports.clock),
      authors,
      trusted: new TrustedPeers(
        authors,
        trustScope(run.manifest, options.trust !== false, options.credential?.secret != null),
        options.trust === 'loopback' ? ports.network : null,
      ),
      incarnation,
      observing,
      signal: this.#stopping.signal,
      emit,
      refuse: (peer, code) => this.#refuse(peer, code),
      onFailure: (error) => this.#loopFailed(error),
    }
    this.#context = context
    learner.failed.catch(() => {
      this.#learnerFailed = true
    })
    this.swarmSteps = new SwarmSteps(context, options.knownSteps)
    this.#membership = new Membership({
      ...context,
      knownAddresses: options.knownAddresses,
      credential: options.credential,
      epoch: () => this.#averaging.epoch,
      ownRounds: () => this.#averaging.count,
      // A learner that has failed reports that itself.
      onAlive: () => {
        for (const way of this.ways) way.onAlive?.()
        this.#training.begin().catch(() => undefined)
      },
      onDisconnected: (peer) => this.#stateServer.forget(peer),
      onUsurped: () => options.onUsurped?.(),
    })
    const turns = new Turns()
    this.#averaging = new Averaging({
      ...context,
      minPeriodMs,
      stretch: options.stretch,
      strictQuotas: options.strictQuotas === true,
      keepDeltas: options.keepDeltas === true,
      driven,
      view: options.view,
      collectsAlone: () => run.cooperation.way === 'rollouts' && this.cooperation().way !== 'rollouts',
      beside: () => (run.cooperation.way === 'rounds' ? turns : null),
      onHeard: (author) => this.#membership.met(author),
      onUnreached: (id) => this.#membership.unreached(id),
    })
    const shared: WayContext = {
      ...context,
      minPeriodMs,
      driven,
      turns,
      averagesGradients: options.averageGradients !== false,
      membership: this.#membership,
      scaler: this.#averaging.scaler,
      view: () => this.#averaging.view(),
      admits: (id) => this.#averaging.admits(id),
    }
    this.ways = [this.#averaging, ...WAYS.flatMap((create) => create(shared) ?? [])]
    this.#training = new Training({ ...context, isReady: () => this.alive >= options.waitForPeers, onLearning: options.onLearning })
    this.#observer = observing ? new Observer(context) : null
    this.#stateServer = new StateServer({ ...context, order: () => ({ epoch: this.#averaging.epoch, sequence: this.#averaging.sequence }) })
    this.#evaluations =
      evaluation == null
        ? null
        : new Evaluations({
            ...context,
            evaluator: ports.workers.evaluator(evaluation.settings),
            everySteps: evaluation.everySteps,
            seed: evaluation.settings.actorSeed,
          })
    this.#stats = new Stats({ ...context, peers: () => this.alive, consensusDistance: () => this.consensusDistance() })
  }

  async start(): Promise<void> {
    const driven = this.#options.pace === 'driven'
    for (const way of this.ways) way.start?.()
    this.#stateServer.serve()
    this.#releases = [this.#membership.watch(), this.#training.watch()]
    if (this.#evaluations !== null) this.#releases.push(this.#evaluations.watch())
    this.#loops = [...this.#membership.run(), this.#stats.run()]
    if (!driven) this.#loops.push(...this.ways.flatMap((way) => way.run?.() ?? []))
    if (!driven && this.#observer !== null) this.#loops.push(this.#observer.run())
    for (const loop of this.#loops) loop.catch((error: unknown) => this.#loopFailed(error))
    this.#averaging.begin((await this.#context.snapshots.take()).parameters)
    this.#arrive()
    const { manifest } = this.run
    if (this.#options.endsAtTotal || manifest.algorithm?.horizonCounts !== undefined)
      this.#loops.push(this.swarmSteps.run().catch(this.#context.onFailure))
    await Promise.all(this.ways.flatMap((way) => way.arrive?.(this.#options.adopted?.standing.from) ?? []))
    await this.#training.begin()
  }

  /** Handles the heartbeats received while joining. Weights that were copied before any arrived are compared with the swarm's later. */
  #arrive(): void {
    const { adopted, emit } = this.#options
    if (adopted == null) return
    for (const [author, bytes] of adopted.heard) this.#membership.hear(author, bytes)
    if (adopted.standing.judged || this.run.manifest.search !== undefined) return
    this.#releases.push(compareLater(adopted.standing, this.run.initial, this.authors, this.#context.clock, emit))
  }

  /** Idempotent; the learner and the network are stopped by their owner. */
  async stop(): Promise<void> {
    if (this.#stopping.signal.aborted) return
    await this.#membership.leave().catch(() => undefined)
    this.#stopping.abort()
    for (const release of this.#releases) release()
    // A loop that waits for a learner in the middle of a long update ends with that learner.
    await within(this.#context.clock, LOOPS_END_MS, Promise.allSettled(this.#loops))
  }

  /** Emits an extra `stats` event now. */
  tellStats(): void {
    this.#stats.tell()
  }

  /** Bans a peer and drops what it sent. */
  shutOut(id: PeerId): void {
    this.#membership.shutOut(id)
  }

  /** Subscribes to evaluations and the replicas that they used; the returned function unsubscribes. */
  onEvaluated(listener: EvaluationListener): () => void {
    return this.#evaluations?.onEvaluated(listener) ?? (() => undefined)
  }

  /** Resolves once no evaluation is under way or due. */
  async evaluated(): Promise<void> {
    await this.#evaluations?.settled()
  }

  /**
   * Exactly one round, now (with `pace: 'driven'` only): resolves when it is over, at once where the strategy has no rounds or no other peer is
   * there; rejects when the round fails.
   */
  async round(options: RoundOptions = {}): Promise<void> {
    if (this.#options.pace !== 'driven') {
      throw new GrapevineError(
        'not_driven',
        'local',
        'This peer makes its rounds at its own pace; start it with pace: driven to drive them.',
      )
    }
    await this.#averaging.once(options)
  }

  /** Its way of this class, for a caller that drives or inspects it. */
  way<Kind extends Way>(kind: new (...parameters: never[]) => Kind): Kind | undefined {
    return this.ways.find((way): way is Kind => way instanceof kind)
  }

  /** How it cooperates at present, and why. */
  cooperation(): Cooperation {
    return chooseCooperation(
      this.run.cooperation,
      Object.assign({ observing: this.#context.observing }, ...this.ways.map((way) => way.facts?.())),
    )
  }

  /** Exchanges that are not settled, or never were; empty with strategies that have none. */
  ledger(): readonly LedgerEntry[] {
    return this.#averaging.ledger()
  }

  /** Where push-sum's weight is; null with other strategies. */
  mass(): Mass | null {
    return this.#averaging.mass()
  }

  get authors(): Authors {
    return this.#context.authors
  }

  get trusted(): TrustedPeers {
    return this.#context.trusted
  }

  /** Others that learn and average. */
  get alive(): number {
    return this.authors.partnerCount
  }

  get observing(): boolean {
    return this.#observer !== null
  }

  /** Whether every connected peer is reached through a relay. */
  get relayedOnly(): boolean {
    return this.#membership.relayedOnly
  }

  get paused(): boolean {
    return this.#training.paused
  }

  /** Learning holds at the next update boundary; averaging goes on. */
  pause(): Promise<void> {
    return this.#training.pause()
  }

  resume(): Promise<void> {
    return this.#training.resume()
  }

  /** A snapshot that is at most `maxAgeMs` old; the arrays are read only. */
  recentSnapshot(maxAgeMs: number): Promise<Snapshot> {
    return this.#context.snapshots.recent(maxAgeMs)
  }

  get stepsPerSecond(): number | null {
    return this.#stats.stepsPerSecond
  }

  swarm(): SwarmTotals {
    return this.#stats.swarm()
  }

  /** Of this peer and the trusted ones; no two are equal. */
  names(): ReadonlyMap<PeerId, string> {
    return this.#membership.names()
  }

  consensusDistance(): number | null {
    // The members of a search are apart on purpose.
    return this.run.manifest.search === undefined ? this.#membership.consensusDistance(this.way(GradientAveraging)?.mates()) : null
  }

  /** Addresses worth dialling: those that authors announce, then those we were given. */
  addressBook(): readonly string[] {
    return this.#membership.addressBook()
  }

  counters(): Readonly<Record<string, number>> {
    return {
      ...Object.assign({}, ...this.ways.map((way) => way.counters?.())),
      ...this.#observer?.counters(),
      framesDropped: this.authors.dropped,
      messagesLate: this.authors.late,
      snapshotsServed: this.#stateServer.served,
      ...this.#context.network.counters(),
      ...prefixed('refused_', this.authors.refused()),
      ...prefixed('refused_network_', this.#context.network.refusals?.() ?? {}),
    }
  }

  /** All refusals are counted; their events are rate-limited. */
  #refuse(peer: PeerId, code: string): void {
    const { authors, clock, emit } = this.#context
    const nowMs = clock.now()
    authors.refuse(authors.hear(peer, nowMs), code, nowMs)
    if (this.#refusalEvents.take(nowMs) === 0) emit({ event: 'refused', peer, code })
  }

  #loopFailed(error: unknown): void {
    // A failure of the learner is reported by its owner, who ends the run.
    if (this.#stopping.signal.aborted || this.#learnerFailed) return
    const message = messageOf(error)
    this.#context.log.error('part of the averaging failed; learning continues', { message })
    this.#options.emit({ event: 'warning', code: 'averaging_failed', message })
  }
}

function prefixed(prefix: string, counts: Readonly<Record<string, number>>): Record<string, number> {
  return Object.fromEntries(Object.entries(counts).map(([code, count]) => [prefix + code, count]))
}
