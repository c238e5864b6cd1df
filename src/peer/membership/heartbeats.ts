/**
 * Sends and receives heartbeats: small messages that show that a peer is alive and report its status. One is sent every 2 s with jitter, or
 * less often in a large swarm. Extra ones are sent soon after a new connection, and on leaving.
 *
 * A peer's `incarnation` rises each time it restarts. A `Gcra` is a rate limiter, whose `take` returns 0 within the limit.
 */
import { consensusDistance, type Sketcher } from '../../average/sketch.ts'
import type { PeerState } from '../../observe/events.ts'
import type { PeerId, Verdict } from '../../ports/network.ts'
import { follow } from '../../util/abort.ts'
import { GrapevineError } from '../../util/errors.ts'
import { Gcra, KeyedGcra } from '../../util/gcra.ts'
import { decodeHeartbeat, encodeHeartbeat, type Heartbeat } from '../../wire/heartbeat.ts'
import { SKETCH_BUCKETS } from '../../wire/limits.ts'
import { heartbeatTopic } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import {
  CALM_HEARTBEAT_PERIOD_PER_PEER_MS,
  CALM_LONGEST_MS,
  CALM_LONGEST_PER_PEER_MS,
  CALM_LOOK_MS,
  CALM_ROUNDS_PER_HEARTBEAT,
  GREETING_DELAY_MS,
  HEARTBEAT_BURST,
  HEARTBEAT_PERIOD_MS,
  HEARTBEAT_PERIOD_PER_PEER_MS,
  HEARTBEAT_RATE_PER_SECOND,
  MAX_EPOCH,
  MAX_REMOTE_PEERS,
  OWN_HEARTBEAT_BURST,
  SILENT_AFTER_PERIODS,
  SKETCH_MS_PER_PARAMETER,
  SKETCH_PERIOD_MS,
  TOTAL_HEARTBEAT_RATE,
} from './limits.ts'
import { isNewer, isSame, type RemotePeer } from './remote-peers.ts'
import { paceAfter } from './totals.ts'

export interface HeartbeatsOptions extends PeerContext {
  /** Makes the sketch in each heartbeat: a small random projection of the weights, from which peers estimate how far apart they are. */
  readonly sketcher: Sketcher
  /** True if peers report missing partners (missing.ts), which allows less frequent heartbeats. */
  readonly hasSlowHeartbeats: boolean
  /** The number of this peer's last averaging round, aligned with the other peers' round numbers. */
  readonly epoch: () => number
  /** The number of averaging rounds that this peer has made itself. Unlike `epoch`, this count is not aligned with other peers. */
  readonly ownRounds: () => number
  readonly onState: (remote: RemotePeer, state: PeerState) => void
  /** Called if a process that started later uses this peer's identity. Other peers then accept only that process's messages. */
  readonly onIdentityTaken: () => void
  /** Called for each new heartbeat of another peer. */
  readonly onHeartbeat?: (remote: RemotePeer, heartbeat: Heartbeat) => void
  /** Called for each heartbeat that this peer publishes. */
  readonly onPublished: (bytes: Uint8Array) => void
}

export class Heartbeats {
  /** Whether the last heartbeat was sent to at least one gossip neighbour. */
  isHeard = false
  readonly #options: HeartbeatsOptions
  readonly #own = new Gcra({ perSecond: HEARTBEAT_RATE_PER_SECOND, burst: OWN_HEARTBEAT_BURST })
  readonly #perPublisher = new KeyedGcra({ perSecond: HEARTBEAT_RATE_PER_SECOND, burst: HEARTBEAT_BURST }, MAX_REMOTE_PEERS)
  readonly #total = new Gcra(TOTAL_HEARTBEAT_RATE)
  #sequence = 0
  #leaving = false
  #greeting: (() => void) | null = null
  #nap = new AbortController()
  #sketch: Float32Array | null = null
  #sketchedAtMs = Number.NEGATIVE_INFINITY

  constructor(options: HeartbeatsOptions) {
    this.#options = options
  }

  /** Sends heartbeats until the peer stops. A failed heartbeat does not affect later ones. */
  async run(): Promise<void> {
    const { signal, onFailure } = this.#options
    while (!signal.aborted) {
      await this.#publish().catch(onFailure)
      this.#markSilent()
      this.#nap = new AbortController()
      const unlink = follow(signal, this.#nap)
      await this.#pause(this.#nap.signal).catch(() => undefined)
      unlink()
    }
    this.#greeting?.()
  }

  /**
   * Waits for one heartbeat period, and longer if more peers are discovered meanwhile. Otherwise a newcomer, which knows few peers, would
   * send as often as in a small swarm. [RFC 3550, section 6.3.6] With `hasSlowHeartbeats`, it also waits for a few averaging rounds, up to
   * a limit, because there is nothing new to report before they finish.
   */
  async #pause(signal: AbortSignal): Promise<void> {
    const { clock, random, ownRounds } = this.#options
    const dueRounds = ownRounds() + CALM_ROUNDS_PER_HEARTBEAT
    const jitter = 0.9 + 0.2 * random.uniform()
    let waitedMs = 0
    for (let dueMs = jitter * this.periodMs; waitedMs < dueMs; dueMs = jitter * this.periodMs) {
      await clock.sleep(dueMs - waitedMs, signal)
      waitedMs = dueMs
    }
    for (; ownRounds() < dueRounds && waitedMs < jitter * this.longestMs; waitedMs += CALM_LOOK_MS) await clock.sleep(CALM_LOOK_MS, signal)
  }

  /** Brings the next heartbeat forward, for example after a new connection, but stays within the rate that other peers accept. */
  greet(): void {
    const { clock } = this.#options
    const delayMs = Math.max(GREETING_DELAY_MS, this.#own.waitMs(clock.now()))
    this.#greeting ??= clock.after(delayMs, () => {
      this.#greeting = null
      this.#nap.abort()
    })
  }

  /** Sends a final heartbeat that announces this peer's departure, so that others need not wait for a timeout. */
  async leave(): Promise<void> {
    this.#leaving = true
    await this.#publish()
  }

  /**
   * Validates and records one heartbeat. This is the topic's validator. `overRelay` is true if the heartbeat was sent directly, in which
   * case gossip may deliver it again.
   */
  receive(id: PeerId, bytes: Uint8Array, overRelay = false): Verdict {
    const { remotes, clock, network } = this.#options
    if (id === network.id) return this.#ofOurKey(bytes)
    const nowMs = clock.now()
    const remote = remotes.hear(id, nowMs)
    // Honest peers send heartbeats more slowly than this limit.
    if (this.#perPublisher.take(id, nowMs) > 0) return this.#refuse(remote, 'rate_limited', 'excess')
    if (this.#total.take(nowMs) > 0) return this.#refuse(remote, 'rate_limited_total', 'ignore')
    let heartbeat: Heartbeat
    try {
      heartbeat = decodeHeartbeat(bytes)
    } catch (error) {
      return this.#refuse(remote, error instanceof GrapevineError ? error.code : 'undecodable', 'reject')
    }
    const twice = isSame(heartbeat, remote.heartbeat)
    if (twice && (overRelay || isSame(heartbeat, remote.relayed))) return 'ignore'
    if (overRelay) remote.relayed = { incarnation: heartbeat.incarnation, sequence: heartbeat.sequence }
    if (twice) return this.#refuse(remote, 'stale_beacon', 'ignore')
    if (!isNewer(heartbeat, remote.heartbeat)) {
      remotes.late++
      return 'ignore'
    }
    remote.pace = paceAfter(remote, heartbeat)
    remotes.change(remote, { heartbeat })
    remote.ahead = Math.min(heartbeat.epoch, MAX_EPOCH) - this.#options.ownRounds()
    // Discard the weights of a departing peer that still wait to be averaged.
    if (heartbeat.leaving) remote.pending = null
    this.setState(remote, heartbeat.leaving ? 'left' : 'alive')
    this.#options.onHeartbeat?.(remote, heartbeat)
    return 'accept'
  }

  /**
   * Handles a heartbeat signed with this peer's own key. It is either one of ours that came back or, if it is newer than any we sent, from
   * a process that started later with the same key.
   */
  #ofOurKey(bytes: Uint8Array): Verdict {
    const { incarnation, onIdentityTaken } = this.#options
    try {
      if (isNewer(decodeHeartbeat(bytes), { incarnation, sequence: this.#sequence })) onIdentityTaken()
    } catch {
      // An invalid heartbeat is no evidence of another process with this key.
    }
    return 'ignore'
  }

  /** Sets a peer's state, and calls `onState` only if it changed. */
  setState(remote: RemotePeer, state: PeerState): void {
    if (remote.state === state) return
    this.#options.remotes.change(remote, { state })
    this.#options.onState(remote, state)
  }

  /**
   * The estimated root mean square distance of the swarm's replicas from their mean, or null until another peer's sketch (the small random
   * projection of its weights in each heartbeat) is known. `identical` lists the peers known to have this peer's parameters, whose sketches
   * differ only because they are older.
   */
  consensusDistance(identical: readonly PeerId[] = []): number | null {
    const { remotes, clock } = this.#options
    const own = this.#sketch
    if (own === null) return null
    const others = remotes.mixedLately(clock.now()).filter(({ id }) => !identical.includes(id))
    if (others.length === 0 && identical.length > 0) return 0
    const sketches = [...others.flatMap(({ heartbeat }) => (heartbeat === null ? [] : [heartbeat.sketch])), ...identical.map(() => own)]
    // An observer's own sketch is left out, because its replica is only a copy of another peer's.
    if (!this.#options.observing) sketches.push(own)
    return sketches.length < 2 ? null : consensusDistance(sketches, this.#options.sketcher.dimension)
  }

  /** Time between two heartbeats, before jitter. */
  get periodMs(): number {
    const { remotes, hasSlowHeartbeats } = this.#options
    return Math.max(
      HEARTBEAT_PERIOD_MS,
      (hasSlowHeartbeats ? CALM_HEARTBEAT_PERIOD_PER_PEER_MS : HEARTBEAT_PERIOD_PER_PEER_MS) * (remotes.aliveCount + 1),
    )
  }

  /** The longest time between two heartbeats, which applies while a peer makes no rounds. */
  get longestMs(): number {
    const { remotes, hasSlowHeartbeats } = this.#options
    return Math.max(this.periodMs, hasSlowHeartbeats ? Math.min(CALM_LONGEST_MS, CALM_LONGEST_PER_PEER_MS * (remotes.aliveCount + 1)) : 0)
  }

  async #publish(): Promise<void> {
    const { network, run, clock, onPublished } = this.#options
    const bytes = await this.next()
    this.#own.spend(clock.now())
    onPublished(bytes)
    this.isHeard = (await network.publish(heartbeatTopic(run.id), bytes)) > 0
  }

  /** Encodes a heartbeat with this peer's current status. */
  async next(): Promise<Uint8Array> {
    const { network, learner, learned, clock, epoch, incarnation } = this.#options
    await this.#refresh()
    const progress = learner.progress()
    this.#sequence++
    const heartbeat: Heartbeat = {
      incarnation,
      sequence: this.#sequence,
      epoch: epoch(),
      version: this.#options.snapshots.latest?.version ?? 0,
      steps: progress.steps,
      returnMean: progress.returnMean,
      learnedSteps: learned.steps,
      roundSteps: learned.roundSteps,
      lostSteps: learned.lostSteps,
      clockMs: Math.round(clock.now()),
      sketch: this.#sketch ?? new Float32Array(SKETCH_BUCKETS),
      // True while learning is paused.
      holding: progress.holding,
      leaving: this.#leaving,
      observing: this.#options.observing,
      addresses: network.addresses(),
    }
    return encodeHeartbeat(heartbeat)
  }

  async #refresh(): Promise<void> {
    const { clock, run, onFailure } = this.#options
    const periodMs = Math.max(SKETCH_PERIOD_MS, SKETCH_MS_PER_PARAMETER * run.parameterCount)
    if (this.#leaving || clock.now() - this.#sketchedAtMs < periodMs) return
    if (periodMs === SKETCH_PERIOD_MS || this.#sketch === null) return this.#summarise()
    // Sketching a large model can take so long that others would mark this peer as silent. So it runs in the background, and this heartbeat
    // uses the previous sketch.
    this.#sketchedAtMs = clock.now()
    this.#summarise().catch(onFailure)
  }

  async #summarise(): Promise<void> {
    const { clock, snapshots, sketcher } = this.#options
    const snapshot = await snapshots.recent(SKETCH_PERIOD_MS)
    this.#sketchedAtMs = clock.now()
    this.#sketch = sketcher.sketch(snapshot.parameters)
  }

  #markSilent(): void {
    const { remotes, clock } = this.#options
    const limitMs = SILENT_AFTER_PERIODS * this.longestMs
    for (const remote of remotes.alive()) {
      if (clock.now() - remote.heardAtMs > limitMs) this.setState(remote, 'silent')
    }
  }

  #refuse(remote: RemotePeer, code: string, verdict: Verdict): Verdict {
    this.#options.refuse(remote.id, code)
    return verdict
  }
}
