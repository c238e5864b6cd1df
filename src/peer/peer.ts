/**
 * One peer: a replica that learns and cooperates with others. It reaches the world only through ports (interfaces for the network, clock,
 * storage and workers), so the same code runs in a real process and, on virtual time, in the simulator.
 *
 * `start` announces the peer and begins to learn; `stop` announces its departure and ends every loop.
 */

import { chooseCooperation } from '../cooperation/choose.ts'
import type { Cooperation } from '../cooperation/types.ts'
import { infoMetrics } from '../envs/contract/infos/metrics.ts'
import type { PeerId } from '../ports/network.ts'
import type { Snapshot } from '../ports/replica.ts'
import { within } from '../util/deadline.ts'
import { GrapevineError } from '../util/errors.ts'
import { untilPlateau } from './evaluating/plateau.ts'
import type { Evaluations } from './evaluations.ts'
import { GainMeter } from './gain.ts'
import { Averaging } from './gossip/averaging.ts'
import type { RoundOptions } from './gossip/rule.ts'
import { GradientAveraging, gradientsOf } from './gradients/gradients.ts'
import { CatchUp } from './joining/catch-up.ts'
import { compareLater } from './joining/source-check.ts'
import { StateServer } from './joining/state-server.ts'
import { RunLedger } from './ledger/ledger.ts'
import { LOOPS_END_MS } from './limits.ts'
import type { PeerContext } from './membership/context.ts'
import { BEHIND } from './membership/limits.ts'
import { Membership } from './membership/membership.ts'
import type { RemotePeers } from './membership/remote-peers.ts'
import { RunClock } from './membership/run-clock.ts'
import { Solved } from './membership/solved.ts'
import type { TrustedPeers } from './membership/trusted.ts'
import { Observer } from './observer.ts'
import type { PeerOptions } from './options.ts'
import { contextOf, evaluationsOf } from './parts.ts'
import type { PeerPorts, Run } from './run/run.ts'
import { searchOf } from './search/search.ts'
import { sharingOf } from './sharing/sharing.ts'
import { Stats } from './stats.ts'
import { Training } from './training.ts'
import type { CooperationContext, CooperationMode } from './way.ts'

/** The ways of cooperating besides parameter averaging. Each factory returns null in a run that does not use its way. */
const WAYS: readonly ((context: CooperationContext) => CooperationMode | null)[] = [sharingOf, gradientsOf, searchOf]

export class Peer {
  readonly run: Run
  /** Parameter averaging, and the other ways of cooperating that the run uses. */
  readonly ways: readonly CooperationMode[]
  /** What has happened in the run, on all its peers. */
  readonly ledger: RunLedger
  readonly solved: Solved
  /** Detects when the run reaches its target success rate, as `solved` does for the return threshold. */
  readonly succeeded: Solved
  /** The run's elapsed time. Null unless the hyperparameter schedules depend on time. */
  readonly runClock: RunClock | null
  readonly evaluations: Evaluations | null
  readonly #context: PeerContext
  readonly #options: PeerOptions
  readonly membership: Membership
  readonly averaging: Averaging
  readonly #observer: Observer | null
  readonly #stateServer: StateServer
  readonly training: Training
  readonly stats: Stats
  readonly gain: GainMeter
  readonly #stopping = new AbortController()
  /** The peers that came for this run and may not take part. */
  readonly #excused = new Set<PeerId>()
  #loops: Promise<unknown>[] = []
  #releases: (() => void)[] = []

  constructor(run: Run, ports: PeerPorts, options: PeerOptions) {
    this.run = run
    this.#options = options
    const { minPeriodMs, evaluation, observing = false } = options
    const isLockStep = options.pace === 'lockStep'
    const context = contextOf(run, ports, options, this.#stopping.signal)
    this.#context = context
    const measured = () => ({
      stepsPerSecond: this.stats.steadyStepsPerSecond,
      successRate: infoMetrics(run.learner.progress()).successRate ?? null,
      aloneStepsPerSecond: this.gain.ownAlone,
      fastestStepsPerSecond: this.gain.meanAlone,
    })
    this.ledger = new RunLedger(
      context,
      { ...options.ledger, name: options.credential?.name ?? null },
      measured,
      () => this.membership.heartbeats.longestMs,
    )
    this.solved = new Solved(context, options.threshold)
    this.succeeded = new Solved(context, options.successRate, 'successes')
    this.runClock = run.manifest.algorithm?.horizonSeconds === undefined ? null : new RunClock(context)
    // Catching up replaces a replica that is far behind. Peers in lock step cannot fall behind, and with `keepDeltas` the caller must be
    // able to account for every change of the parameters.
    const skipsCatchUp = isLockStep || observing || options.keepDeltas || run.manifest.averaging.strategy === 'none'
    const catchUp = skipsCatchUp
      ? null
      : new CatchUp({
          ...context,
          view: () => this.averaging.view(),
          isInGroup: () => Boolean(this.way(GradientAveraging)?.otherMembers().length),
          heartbeatMs: () => this.membership.heartbeats.longestMs,
          whileHeld: (work) => this.training.whileHeld(work),
          onReplaced: () => this.averaging.onReplicaReplaced(),
        })
    if (options.adopted) catchUp?.copied(options.adopted.source.from, options.adopted.source)
    this.membership = new Membership({
      ...context,
      knownAddresses: options.knownAddresses,
      credential: options.credential,
      epoch: () => this.averaging.epoch,
      ownRounds: () => this.averaging.count,
      // Errors from `begin` are ignored, because a failed learner reports its own failure.
      onAlive: () => {
        for (const way of this.ways) way.onAlive?.()
        this.training.begin().catch(() => undefined)
      },
      onHeartbeat: (remote, heartbeat) => catchUp?.hear(remote, heartbeat),
      onDisconnected: (peer) => this.#stateServer.forget(peer),
      onIdentityTaken: () => options.onIdentityTaken?.(),
    })
    this.averaging = new Averaging({
      ...context,
      minPeriodMs,
      stretch: options.stretch,
      strictQuotas: options.strictQuotas === true,
      keepDeltas: options.keepDeltas === true,
      catchUp,
      isLockStep,
      view: options.view,
      collectsAlone: () => run.cooperation.way === 'rollouts' && this.cooperation().way !== 'rollouts',
      // The gradient-averaging group, through which a member applies the changes of peers outside it.
      beside: () => this.way(GradientAveraging) ?? null,
      onHeard: (remote) => this.membership.met(remote),
      unreached: (id) => this.membership.unreached(id),
    })
    this.gain = new GainMeter(context, (id) => this.way(GradientAveraging)?.speedOf(id), this.ledger)
    const shared: CooperationContext = {
      ...context,
      gain: this.gain,
      minPeriodMs,
      isLockStep,
      averagesGradients: options.averageGradients !== false,
      membership: this.membership,
      view: () => this.averaging.view(),
      admits: (id) => this.averaging.admits(id),
    }
    this.ways = [this.averaging, ...(catchUp ? [catchUp] : []), ...WAYS.flatMap((create) => create(shared) ?? [])]
    const onLearning = (isLearning: boolean) => {
      if (isLearning) this.ledger.noteTraining(true)
      options.onLearning?.(isLearning)
    }
    this.training = new Training({ ...context, isReady: () => this.#arrived() >= options.waitForPeers, onLearning })
    this.#observer = observing ? new Observer(context) : null
    this.#stateServer = new StateServer({
      ...context,
      secret: options.credential?.secret,
      // `true` says that the other peer copied this one's replica, and not the reverse.
      onServed: (id, mark) => catchUp?.copied(id, mark, true),
    })
    this.evaluations = evaluation == null ? null : evaluationsOf(context, evaluation)
    this.stats = new Stats({
      ...context,
      allSteps: () => this.ledger.allSteps,
      gain: this.gain,
      peers: () => this.alive,
      consensusDistance: () => this.consensusDistance(),
      isPaused: () => this.training.paused,
    })
  }

  async start(): Promise<void> {
    const isLockStep = this.#options.pace === 'lockStep'
    for (const way of this.ways) way.start?.()
    this.#stateServer.serve()
    this.#releases = [
      this.membership.watch(),
      this.training.watch(this.solved),
      this.solved.watch(),
      this.gain.watch(),
      this.ledger.start(),
    ]
    if (this.#options.successRate !== undefined) this.#releases.push(this.succeeded.watch())
    if (this.evaluations !== null) this.#releases.push(this.evaluations.watch())
    this.#loops = [...this.membership.run(), this.stats.run()]
    if (!isLockStep) this.#loops.push(...this.ways.flatMap((way) => way.run?.() ?? []))
    if (!isLockStep && this.#observer !== null) this.#loops.push(this.#observer.run())
    if (!isLockStep) this.#loops.push(this.ledger.run())
    for (const loop of this.#loops) loop.catch(this.#context.onFailure)
    await this.averaging.recordStartingPoint()
    this.#arrive()
    const { manifest } = this.run
    if (this.#options.endsAtTotal || manifest.algorithm?.horizonCounts !== undefined)
      this.#loops.push(this.ledger.feedLearner().catch(this.#context.onFailure))
    if (this.runClock !== null) {
      await this.runClock.start(this.#options.adopted?.source.from)
      this.#loops.push(this.runClock.run().catch(this.#context.onFailure))
    }
    const source = this.#options.adopted?.source.from
    await Promise.all([...this.ways.flatMap((way) => way.arrive?.(source) ?? []), !isLockStep && source && this.#takeLedgerOf(source)])
    await this.training.begin()
  }

  /** Counts a peer that may not take part among the peers of `waitForPeers`, so that this one does not wait for it. */
  excuse(id: PeerId): void {
    this.#excused.add(id)
    // Errors are ignored, because a failed learner reports its own failure.
    if (this.#options.waitForPeers > 0) this.training.begin().catch(() => undefined)
  }

  #arrived(): number {
    return this.alive + [...this.#excused].filter((id) => this.remotes.get(id)?.state !== 'alive').length
  }

  /** The source must know whether this peer is trusted before it decides what to show of its ledger. */
  async #takeLedgerOf(source: PeerId): Promise<void> {
    await this.membership.exchangeCredentials(source)
    await this.ledger.arrive(source)
  }

  /**
   * Handles the heartbeats received while joining. If the weights were copied before any heartbeat arrived, they could not be compared with
   * the other peers' weights, so this arranges for that check to happen later.
   */
  #arrive(): void {
    const { adopted, emit } = this.#options
    if (adopted == null) return
    for (const [sender, bytes] of adopted.heard) this.membership.hear(sender, bytes)
    if (adopted.source.judged || this.run.manifest.search !== undefined) return
    this.#releases.push(compareLater(adopted.source, this.run.initial, this.remotes, this.#context.clock, emit))
  }

  /** Stops the peer. It is idempotent. The learner and the network must be stopped by their owner. */
  async stop(): Promise<void> {
    if (this.#stopping.signal.aborted) return
    const isHeard = this.#options.pace !== 'lockStep' && this.remotes.aliveCount > 0
    await Promise.allSettled([this.ledger.leave(isHeard), this.membership.heartbeats.leave()])
    this.#stopping.abort()
    for (const release of this.#releases) release()
    // The wait is limited, because a loop that waits for a long update ends only when the learner is stopped.
    await within(this.#context.clock, LOOPS_END_MS, Promise.allSettled(this.#loops))
  }

  /**
   * Resolves once the run has reached a plateau (its evaluations have stopped rising), and its schedules have then been run quickly to
   * their ends. Rejects if the peer stops first.
   */
  plateau(): Promise<void> {
    return untilPlateau(this.#context, this.evaluations)
  }

  /** The named statistics of the last update and of the latest evaluation. */
  statistics(): Readonly<Record<string, number>> {
    return { ...this.run.learner.progress().statistics, ...this.evaluations?.statistics }
  }

  /**
   * Runs exactly one averaging round; this requires `pace: 'lockStep'`. Resolves when the round is over, or immediately if the strategy has
   * no rounds or there is no other peer. Rejects if the round fails.
   */
  async round(options: RoundOptions = {}): Promise<void> {
    if (this.#options.pace !== 'lockStep') {
      throw new GrapevineError(
        'not_driven',
        'local',
        'This peer makes its rounds at its own pace; start it with pace: lockStep to start them yourself.',
      )
    }
    await this.averaging.once(options)
  }

  /** This peer's way of cooperating of the given class, for a caller that drives or inspects it. */
  way<Kind extends CooperationMode>(kind: new (...parameters: never[]) => Kind): Kind | undefined {
    return this.ways.find((way): way is Kind => way instanceof kind)
  }

  /** How this peer currently cooperates, and why. */
  cooperation(): Cooperation {
    return chooseCooperation(this.run.cooperation, Object.assign({}, ...this.ways.map((way) => way.facts?.())))
  }

  /** The counts of the steps that the replica has learned from, in the form that a checkpoint stores. */
  learned(): NonNullable<Run['learned']> {
    const { learned, clock } = this.#context
    const sinceMs = clock.now() - BEHIND.silentHeartbeats * this.membership.heartbeats.longestMs
    // `lostSteps` were lost in crashes. `together` holds the progress at which this peer was last in sync with each other peer.
    return { steps: learned.steps, lostSteps: learned.lostSteps, together: learned.standings.saved(learned.mark, sinceMs) }
  }

  get remotes(): RemotePeers {
    return this.#context.remotes
  }

  get trusted(): TrustedPeers {
    return this.#context.trusted
  }

  /** The number of other live peers that train and average. */
  get alive(): number {
    return this.remotes.partnerCount
  }

  get observing(): boolean {
    return this.#observer !== null
  }

  /** A snapshot that is at most `maxAgeMs` old; the arrays are read only. */
  recentSnapshot(maxAgeMs: number): Promise<Snapshot> {
    return this.#context.snapshots.recent(maxAgeMs)
  }

  /** How far the peers' weights are apart, as estimated from their heartbeats. */
  consensusDistance(): number | null {
    // The candidates of a search are meant to differ, so their distance is not reported.
    return this.run.manifest.search === undefined
      ? this.membership.heartbeats.consensusDistance(this.way(GradientAveraging)?.otherMembers())
      : null
  }

  counters(): Readonly<Record<string, number>> {
    return {
      ...Object.assign({}, ...this.ways.map((way) => way.counters?.())),
      ...this.#observer?.counters(),
      framesDropped: this.remotes.dropped,
      messagesLate: this.remotes.late,
      snapshotsServed: this.#stateServer.served,
      ...this.#context.network.counters(),
      ...prefixed('refused_', this.remotes.refused()),
      ...prefixed('refused_network_', this.#context.network.refusals?.() ?? {}),
    }
  }
}

function prefixed(prefix: string, counts: Readonly<Record<string, number>>): Record<string, number> {
  return Object.fromEntries(Object.entries(counts).map(([code, count]) => [prefix + code, count]))
}
