/**
 * Brings a peer up to date whose replica has fallen far behind, because it slept, was disconnected, resumed an old checkpoint or joined
 * through such a peer. The peer saves its own replica and downloads that of a trusted peer that is ahead, retrying until that succeeds.
 * Meanwhile it sends no parameters, and the other peers ignore any that it already sent.
 *
 * The replica of a guest (an untrusted peer) is never copied; guests catch up by averaging. membership/standings.ts decides who is ahead. A
 * replica's `version` is its update count.
 *
 * A peer's `incarnation` rises at each restart. `learned.mark` is this replica's progress: its version, and the steps that it has learned
 * from. A `standing` says whether the other peer is ahead or behind, counted from when both were last in sync (`together`). `level` records
 * such a moment.
 */

import { Sketcher } from '../../average/sketch.ts'
import type { PeerId } from '../../ports/network.ts'
import { withDeadline } from '../../util/deadline.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import type { Heartbeat } from '../../wire/heartbeat.ts'
import type { PeerContext } from '../membership/context.ts'
import { BEHIND } from '../membership/limits.ts'
import { reachPeer } from '../membership/reach-peer.ts'
import type { RemotePeer } from '../membership/remote-peers.ts'
import { type ReplicaProgress, type Standings, standingOf } from '../membership/standings.ts'
import { keepReplaced } from '../run/replaced.ts'
import type { CooperationMode } from '../way.ts'
import { type Downloaded, download, maxBodyBytes } from './adopt.ts'
import { freezeMs, requestOffer } from './download.ts'
import { CATCH_UP, JOIN_TIMEOUT_MS } from './limits.ts'
import { FAR_SOURCE, farSource, judgeSource } from './source-check.ts'

interface CatchUpOptions extends PeerContext {
  /** The peers that are reached without a relay. */
  readonly view: () => readonly PeerId[]
  readonly isInGroup: () => boolean
  /** The longest time between two heartbeats of a live peer. */
  readonly heartbeatMs: () => number
  /** Runs `work` while the learner is paused. */
  readonly whileHeld: (work: () => Promise<void>) => Promise<void>
  /** Called after the replica has been replaced, before training continues. */
  readonly onReplaced: () => Promise<void>
}

export class CatchUp implements CooperationMode {
  readonly #options: CatchUpOptions
  readonly #standings: Standings
  /** The trusted peers that were ahead when they were last heard. */
  readonly #ahead = new Set<RemotePeer>()
  readonly #counts = { catchUps: 0, catchUpsFailed: 0 }
  #failuresInARow = 0

  constructor(options: CatchUpOptions) {
    this.#options = options
    this.#standings = options.learned.standings
  }

  /**
   * Whether this peer should suspend averaging until it has caught up. After several failed downloads it resumes averaging, which also
   * closes the gap.
   */
  get isWaiting(): boolean {
    return this.#failuresInARow < CATCH_UP.attemptsAlone && this.#sources().length > 0
  }

  /** Call when this peer has copied the replica of `id`, or with `wasServed`, when `id` has copied this peer's. */
  copied(id: PeerId, { version, learnedSteps }: ReplicaProgress, wasServed = false): void {
    const mark = { version, learnedSteps }
    this.#standings.level(id, [mark, mark], this.#options.clock.now(), wasServed)
  }

  /** Call for each heartbeat of another peer. */
  hear(remote: RemotePeer, heartbeat: Heartbeat): void {
    const { snapshots, learned, clock, isGuest } = this.#options
    if (snapshots.latest === null || heartbeat.observing) return
    this.#standings.hear(remote.id, learned.mark, heartbeat, clock.now(), this.#silenceMs)
    if (this.#isAhead(remote.id) && !isGuest(remote.id)) this.#ahead.add(remote)
  }

  /**
   * Whether averaging should ignore parameters or a parameter change from peer `id`, because either side is far behind. Pairwise exchanges
   * (`isExchange`) with an untrusted peer that is behind continue, because that peer can catch up only by averaging.
   */
  ignores(id: PeerId, { version, incarnation }: Pick<Heartbeat, 'version' | 'incarnation'>, isExchange: boolean): boolean {
    const { learned, clock, run, isGuest } = this.#options
    const pair = this.#standings.of(id)
    const isKnown = pair && clock.now() - pair.heardAtMs <= this.#silenceMs && incarnation <= (pair.last?.incarnation ?? incarnation)
    // A returning peer's parameters may arrive before its heartbeat, and they carry only their version.
    const standing = isKnown
      ? pair.standing
      : standingOf([learned.mark, { version }], pair?.together ?? null, run.manifest.averaging.period)
    return this.isWaiting || (standing === 'behind' && !(isExchange && isGuest(id)))
  }

  get #silenceMs(): number {
    return BEHIND.silentHeartbeats * this.#options.heartbeatMs()
  }

  #isAhead(id: PeerId): boolean {
    return this.#standings.of(id)?.standing === 'ahead'
  }

  counters(): Readonly<Record<string, number>> {
    return this.#counts
  }

  async run(): Promise<void> {
    const { clock, signal } = this.#options
    while (!signal.aborted) {
      const sources = this.#sources()
      if (sources.length > 0) await this.#attempt(sources[this.#failuresInARow % sources.length]!)
      else this.#followVersion()
      await clock
        .sleep(Math.min(CATCH_UP.longestMs, CATCH_UP.lookMs + CATCH_UP.retryMs * this.#failuresInARow), signal)
        .catch(() => undefined)
    }
  }

  /** The peers that could bring this one up to date. Neighbours come first, since other peers may accept no connection. */
  #sources(): RemotePeer[] {
    const { remotes, clock, view, network } = this.#options
    for (const remote of this.#ahead)
      if (!this.#isAhead(remote.id) || !view().includes(remote.id) || remotes.isMuted(remote, clock.now())) this.#ahead.delete(remote)
    if (this.#ahead.size === 0) this.#failuresInARow = 0
    const near = ({ id }: RemotePeer): number => Number(network.peers().some((peer) => peer.id === id))
    const progressOf = ({ heartbeat }: RemotePeer): number => heartbeat?.learnedSteps ?? 0
    return [...this.#ahead].sort((a, b) => near(b) - near(a) || progressOf(b) - progressOf(a))
  }

  /**
   * Raises this replica's version (update count) to that of the replicas it has averaged with. Averaging keeps a slow or paused peer up to
   * date and raises its learned steps, and standings.ts derives its tolerance from the ratio of those steps to the version.
   */
  #followVersion(): void {
    const { snapshots, learned, run, isInGroup, onFailure } = this.#options
    if (learned.reachedVersion - snapshots.version > BEHIND.followedPeriods * run.manifest.averaging.period && !isInGroup())
      snapshots.raiseVersion(learned.reachedVersion).catch(onFailure)
  }

  async #attempt(source: RemotePeer): Promise<void> {
    const { signal, emit } = this.#options
    try {
      await this.#take(await this.#download(source))
      this.#failuresInARow = 0
    } catch (error) {
      if (signal.aborted) return
      this.#counts.catchUpsFailed++
      if (++this.#failuresInARow !== CATCH_UP.attemptsAlone) return
      const message = `This peer is far behind peer ${source.id}, and could not take its weights: ${messageOf(error)} It averages meanwhile, and tries again.`
      emit({ event: 'warning', code: 'behind', message })
    }
  }

  async #download({ id, heartbeat }: RemotePeer): Promise<Downloaded> {
    const context = this.#options
    const { run, clock, network, signal } = context
    if (!network.peers().some((peer) => peer.id === id)) await reachPeer(context, heartbeat?.addresses ?? [])
    const late = new GrapevineError('timeout', 'network', 'That peer did not answer in time.')
    const limitMs = JOIN_TIMEOUT_MS + freezeMs(maxBodyBytes(run))
    const offer = await withDeadline(clock, limitMs, signal, late, (inTime) => requestOffer(context, id, maxBodyBytes(run), inTime))
    return download(id, offer, run, context, signal, new Sketcher(run.id, run.initial))
  }

  async #take(snapshot: Downloaded): Promise<void> {
    const { run, learner, learned, snapshots, remotes, isGuest, whileHeld, onReplaced, emit } = this.#options
    const { from, version, replica } = snapshot
    const witnesses = new Map([...remotes.heartbeats()].filter(([id]) => this.#isAhead(id) && !isGuest(id)))
    // Refuse weights that are far from those of the other trusted peers that are ahead, and stop counting their source as ahead.
    if (judgeSource(snapshot, witnesses, run.initial) === 'far') {
      emit({ event: 'warning', code: FAR_SOURCE, message: farSource(from, 'not taken') })
      return void this.#standings.level(from, [learned.mark, learned.mark], this.#options.clock.now())
    }
    await whileHeld(async () => {
      const own = await snapshots.take()
      // Check again, because this peer may have copied the state of a gradient-averaging group during the download.
      if (standingOf([learned.mark, snapshot], null, 0) !== 'ahead') return
      const kept = await keepReplaced(own, run, this.#options)
      await learner.adopt(replica)
      learned.steps = snapshot.learnedSteps
      await onReplaced()
      this.#counts.catchUps++
      emit({ event: 'caught_up', from, version, before: own.version, kept })
    })
    for (const { id, heartbeat } of this.#ahead)
      if (id === from || standingOf([snapshot, heartbeat!], null, run.manifest.averaging.period) !== 'ahead') this.copied(id, snapshot)
  }
}
