/**
 * One peer: a replica that learns, hears others, and averages with them. All it needs of the world comes through ports, so the same code
 * runs in the daemon and, on virtual time, in the simulator.
 *
 * Life: `start` announces the peer and begins to learn; `stop` says goodbye and ends every loop. Nothing here waits for another peer
 * before learning goes on.
 */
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
import type { Adopted } from './joining/adopt.ts'
import { compareLater } from './joining/source-check.ts'
import { StateServer } from './joining/state-server.ts'
import { LOOPS_END_MS } from './limits.ts'
import { Authors } from './membership/authors.ts'
import type { PeerContext } from './membership/context.ts'
import type { OwnCredential } from './membership/credentials.ts'
import { Membership, muted } from './membership/membership.ts'
import { SwarmSteps } from './membership/steps.ts'
import { type Granted, TrustedPeers } from './membership/trusted.ts'
import { Observer } from './observer.ts'
import { type CommonRounds, commonRoundsOf } from './rounds/rounds.ts'
import type { PeerPorts, Run } from './run/run.ts'
import { Snapshots } from './run/snapshots.ts'
import { type Search, searchOf } from './search/search.ts'
import type { Lane } from './sharing/lane.ts'
import { type PeerReason, participation, sharingOf, trustScope } from './sharing/mode.ts'
import { PooledLane } from './sharing/pooled.ts'
import { SampledLane } from './sharing/sampled.ts'
import { aloneWarning } from './sharing/texts.ts'
import { Stats } from './stats.ts'
import { Training } from './training.ts'

export interface PeerOptions {
  readonly incarnation: number
  readonly minPeriodMs: number
  /** Peers from which on rounds of `broadcast` get longer in proportion, where the run says nothing of it; absent: they never do. */
  readonly stretch?: number
  /** Addresses to keep trying: those of the join line and those stored earlier. */
  readonly knownAddresses: readonly string[]
  /** Of other peers, as stored earlier. */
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
  /** Its rounds with a common start; null where it makes none. */
  readonly commonRounds: CommonRounds | null
  /** Null where the run is no search. */
  readonly search: Search | null
  readonly swarmSteps: SwarmSteps
  readonly #context: PeerContext
  readonly #options: PeerOptions
  readonly #membership: Membership
  readonly #averaging: Averaging
  readonly #experience: Lane | null
  /** The run would pool rollouts, but this peer can trust no other. */
  readonly #staysAlone: boolean
  readonly #observer: Observer | null
  readonly #stateServer: StateServer
  readonly #evaluations: Evaluations | null
  readonly #training: Training
  readonly #stats: Stats
  readonly #stopping = new AbortController()
  readonly #told = new Gcra(TOLD_REFUSALS)
  #loops: Promise<unknown>[] = []
  #releases: (() => void)[] = []
  /** The learner is lost, and with it the run. */
  #learnerFailed = false

  constructor(run: Run, ports: PeerPorts, options: PeerOptions) {
    this.run = run
    this.#options = options
    const { learner } = run
    const { incarnation, minPeriodMs, evaluation, emit, observing = false } = options
    const sharing = sharingOf(run.manifest)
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
        trustScope(sharing, options.trust !== false, options.credential?.secret != null),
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
    this.search = searchOf(context)
    this.#membership = new Membership({
      ...context,
      knownAddresses: options.knownAddresses,
      credential: options.credential,
      epoch: () => this.#averaging.epoch,
      ownRounds: () => this.#averaging.count,
      // A learner that is over has said so itself.
      onAlive: () => {
        this.search?.look()
        this.#training.begin().catch(() => undefined)
      },
      onDisconnected: (peer) => this.#stateServer.forget(peer),
      onUsurped: () => options.onUsurped?.(),
    })
    this.#averaging = new Averaging({
      ...context,
      minPeriodMs,
      stretch: options.stretch,
      strictQuotas: options.strictQuotas === true,
      keepDeltas: options.keepDeltas === true,
      driven: options.pace === 'driven',
      view: options.view,
      collectsAlone: () => this.collectsAlone !== null,
      beside: () => this.commonRounds,
      onHeard: (author) => this.#membership.met(author),
      onUnreached: (id) => this.#membership.unreached(id),
    })
    const { scaler } = this.#averaging
    const driven = options.pace === 'driven'
    this.commonRounds = commonRoundsOf({ ...context, scaler, view: () => this.#averaging.view(), minPeriodMs, driven })
    this.#training = new Training({ ...context, isReady: () => this.alive >= options.waitForPeers, onLearning: options.onLearning })
    this.#observer = observing ? new Observer(context) : null
    this.#staysAlone = participation(sharing, context.trusted.scope !== 'none') === 'alone'
    const format = learner.describe().experience
    if (format === undefined || observing || this.#staysAlone) this.#experience = null
    else {
      const lane = {
        ...context,
        format,
        minPeriodMs,
        view: () => this.#averaging.view(),
        admits: (id: PeerId) => this.#averaging.admits(id),
      }
      this.#experience = sharing.kind === 'pooled' ? new PooledLane(lane, sharing.when) : new SampledLane(lane)
    }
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
    if (this.#observer === null) this.#averaging.start()
    this.commonRounds?.start()
    this.#stateServer.serve()
    this.#experience?.serve()
    if (this.#staysAlone && !this.observing) this.#options.emit(aloneWarning('untrusted'))
    this.#releases = [this.#membership.watch(), this.#training.watch()]
    if (this.#evaluations !== null) this.#releases.push(this.#evaluations.watch())
    this.#loops = [...this.#membership.run(), this.#stats.run()]
    if (this.search !== null) this.#loops.push(this.search.run())
    if (!driven) this.#loops.push(this.#averaging.run())
    if (!driven && this.#experience !== null) this.#loops.push(this.#experience.run())
    if (!driven && this.commonRounds !== null) this.#loops.push(this.commonRounds.run())
    if (!driven && this.#observer !== null) this.#loops.push(this.#observer.run())
    for (const loop of this.#loops) loop.catch((error: unknown) => this.#loopFailed(error))
    this.#averaging.begin((await this.#context.snapshots.take()).parameters)
    this.#arrive()
    const { manifest } = this.run
    if (this.#options.endsAtTotal || manifest.algorithm?.horizonCounts !== undefined)
      this.#loops.push(this.swarmSteps.run().catch(this.#context.onFailure))
    await this.search?.arrive(this.#options.adopted?.standing.from, this.#membership)
    await this.#training.begin()
  }

  /** Goes on from what was heard while joining; weights taken over before anybody else was heard are compared with the swarm's a little later. */
  #arrive(): void {
    const { adopted, emit } = this.#options
    if (adopted == null) return
    for (const [author, bytes] of adopted.heard) this.#membership.hear(author, bytes)
    if (adopted.standing.judged || this.search !== null) return
    this.#releases.push(compareLater(adopted.standing, this.run.initial, this.authors, this.#context.clock, emit))
  }

  /** Idempotent; what it leaves behind is the learner and the network, which their owner stops. */
  async stop(): Promise<void> {
    if (this.#stopping.signal.aborted) return
    await this.#membership.leave().catch(() => undefined)
    this.#stopping.abort()
    for (const release of this.#releases) release()
    // One that waits for a learner in the middle of a long update ends with that learner.
    await within(this.#context.clock, LOOPS_END_MS, Promise.allSettled(this.#loops))
  }

  /** Tells how learning goes (`stats`), besides the times at which it is told anyway. */
  tellStats(): void {
    this.#stats.tell()
  }

  /** It is kept out from now on: what it sent is dropped. */
  shutOut(id: PeerId): void {
    this.#membership.shutOut(id)
  }

  /** Hears of every evaluation, with the replica that it was made of; the returned function unsubscribes. */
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

  /** The lane of a run with a sampled share, whose exchanges the caller makes with `pace: 'driven'`; null in other runs. */
  get sampledLane(): SampledLane | null {
    return this.#experience instanceof SampledLane ? this.#experience : null
  }

  /** Why this peer uses only its own rollouts at present, in a run that pools them while that pays; else null. */
  get collectsAlone(): PeerReason | null {
    if (this.#staysAlone) return 'untrusted'
    return this.#experience instanceof PooledLane ? this.#experience.against : null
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

  /** Are all peers of the run that are reached at all reached through relays? */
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

  /** How the policy stands, at most `maxAgeMs` old; the arrays are read only. */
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
    return this.search === null ? this.#membership.consensusDistance() : null
  }

  /** Addresses worth dialling: those that authors announce, then those we were given. */
  addressBook(): readonly string[] {
    return this.#membership.addressBook()
  }

  counters(): Readonly<Record<string, number>> {
    return {
      ...this.#averaging.counters(),
      ...this.commonRounds?.counters(),
      ...this.#observer?.counters(),
      ...this.search?.counters(),
      framesDropped: this.authors.dropped,
      messagesLate: this.authors.late,
      snapshotsServed: this.#stateServer.served,
      ...this.#experience?.counters(),
      ...this.#context.network.counters(),
      ...prefixed('refused_', this.authors.refused()),
      ...prefixed('refused_network_', this.#context.network.refusals?.() ?? {}),
    }
  }

  /** All refusals are counted; of a flood a few are told. */
  #refuse(peer: PeerId, code: string): void {
    const { authors, clock, emit } = this.#context
    const nowMs = clock.now()
    authors.refuse(authors.hear(peer, nowMs), code, nowMs)
    if (this.#told.take(nowMs) === 0) emit({ event: 'refused', peer, code })
  }

  #loopFailed(error: unknown): void {
    // What fails with the learner is told by its owner, who ends the run.
    if (this.#stopping.signal.aborted || this.#learnerFailed) return
    const message = messageOf(error)
    this.#context.log.error('part of the averaging failed; learning continues', { message })
    this.#options.emit({ event: 'warning', code: 'averaging_failed', message })
  }
}

function prefixed(prefix: string, counts: Readonly<Record<string, number>>): Record<string, number> {
  return Object.fromEntries(Object.entries(counts).map(([code, count]) => [prefix + code, count]))
}
