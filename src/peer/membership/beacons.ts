/**
 * Beacons: small messages by which a peer tells others that it is there and how it stands, and what it makes of theirs. They go out every 2 s, or less
 * often where there are many peers, with jitter, soon after a new connection, and once when leaving.
 */
import { consensusDistance, type Sketcher } from '../../average/sketch.ts'
import type { PeerState } from '../../observe/events.ts'
import type { PeerId, Verdict } from '../../ports/network.ts'
import { follow } from '../../util/abort.ts'
import { GrapevineError } from '../../util/errors.ts'
import { Gcra, KeyedGcra } from '../../util/gcra.ts'
import { type Beacon, decodeBeacon, encodeBeacon } from '../../wire/beacon.ts'
import { SKETCH_BUCKETS } from '../../wire/limits.ts'
import { beaconTopic } from '../../wire/protocol.ts'
import { type Author, isNewer, isSame } from './authors.ts'
import type { PeerContext } from './context.ts'
import {
  BEACON_BURST,
  BEACON_PERIOD_MS,
  BEACON_PERIOD_PER_PEER_MS,
  BEACON_RATE_PER_SECOND,
  CALM_BEACON_PERIOD_PER_PEER_MS,
  CALM_LONGEST_MS,
  CALM_LONGEST_PER_PEER_MS,
  CALM_LOOK_MS,
  CALM_ROUNDS_PER_BEACON,
  GREETING_DELAY_MS,
  MAX_AUTHORS,
  MAX_EPOCH,
  OWN_BEACON_BURST,
  SILENT_AFTER_PERIODS,
  SKETCH_MS_PER_PARAMETER,
  SKETCH_PERIOD_MS,
  TOTAL_BEACON_RATE,
} from './limits.ts'
import { paceAfter } from './totals.ts'

export interface BeaconsOptions extends PeerContext {
  readonly sketcher: Sketcher
  /** Partners tell who is gone (missing.ts), so that beacons can be rarer. */
  readonly isCalm: boolean
  /** Epoch of the last own round. */
  readonly epoch: () => number
  /** Own rounds so far, without what followed the others'. */
  readonly ownRounds: () => number
  readonly onState: (author: Author, state: PeerState) => void
  /** Another peer has the identity of this one and began later: others hear only that one. */
  readonly onUsurped: () => void
  /** A beacon of this peer went out. */
  readonly onPublished: (bytes: Uint8Array) => void
}

export class Beacons {
  /** Whether gossip had a neighbour to hand the last beacon to. */
  isHeard = false
  readonly #options: BeaconsOptions
  readonly #own = new Gcra({ perSecond: BEACON_RATE_PER_SECOND, burst: OWN_BEACON_BURST })
  readonly #perAuthor = new KeyedGcra({ perSecond: BEACON_RATE_PER_SECOND, burst: BEACON_BURST }, MAX_AUTHORS)
  readonly #total = new Gcra(TOTAL_BEACON_RATE)
  #sequence = 0
  #leaving = false
  #greeting: (() => void) | null = null
  #nap = new AbortController()
  #digest: Uint8Array = new Uint8Array(32)
  #sketch: Float32Array | null = null
  #sketchedAtMs = Number.NEGATIVE_INFINITY

  constructor(options: BeaconsOptions) {
    this.#options = options
  }

  /** Until the peer stops; a beacon that fails costs no other. */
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
   * Waits for a period, and longer where more peers were heard of meanwhile: a newcomer knows few, and would otherwise send as often as in a small swarm.
   * [RFC 3550, section 6.3.6] A calm peer whose rounds are slow waits for them as well: it has no news before.
   */
  async #pause(signal: AbortSignal): Promise<void> {
    const { clock, random, ownRounds } = this.#options
    const dueRounds = ownRounds() + CALM_ROUNDS_PER_BEACON
    const jitter = 0.9 + 0.2 * random.uniform()
    let waitedMs = 0
    for (let dueMs = jitter * this.periodMs; waitedMs < dueMs; dueMs = jitter * this.periodMs) {
      await clock.sleep(dueMs - waitedMs, signal)
      waitedMs = dueMs
    }
    for (; ownRounds() < dueRounds && waitedMs < jitter * this.#longestMs; waitedMs += CALM_LOOK_MS) await clock.sleep(CALM_LOOK_MS, signal)
  }

  /** A new connection: the next beacon goes out soon, but not sooner than others accept it. */
  greet(): void {
    const { clock } = this.#options
    const delayMs = Math.max(GREETING_DELAY_MS, this.#own.waitMs(clock.now()))
    this.#greeting ??= clock.after(delayMs, () => {
      this.#greeting = null
      this.#nap.abort()
    })
  }

  /** The last beacon of this incarnation: others need not wait for our silence. */
  async leave(): Promise<void> {
    this.#leaving = true
    await this.#publish()
  }

  /** Validates and takes in one beacon; the topic's validator. `overRelay`: it did not come through gossip, which may bring it as well. */
  receive(id: PeerId, bytes: Uint8Array, overRelay = false): Verdict {
    const { authors, clock, network } = this.#options
    if (id === network.id) return this.#ofOurKey(bytes)
    const nowMs = clock.now()
    const author = authors.hear(id, nowMs)
    // Honest authors pace themselves below this rate.
    if (this.#perAuthor.take(id, nowMs) > 0) return this.#refuse(author, 'rate_limited', 'excess')
    if (this.#total.take(nowMs) > 0) return this.#refuse(author, 'rate_limited_total', 'ignore')
    let beacon: Beacon
    try {
      beacon = decodeBeacon(bytes)
    } catch (error) {
      return this.#refuse(author, error instanceof GrapevineError ? error.code : 'undecodable', 'reject')
    }
    const twice = isSame(beacon, author.beacon)
    if (twice && (overRelay || isSame(beacon, author.relayed))) return 'ignore'
    if (overRelay) author.relayed = { incarnation: beacon.incarnation, sequence: beacon.sequence }
    if (twice) return this.#refuse(author, 'stale_beacon', 'ignore')
    if (!isNewer(beacon, author.beacon)) {
      authors.late++
      return 'ignore'
    }
    author.pace = paceAfter(author, beacon, nowMs)
    authors.change(author, { beacon })
    author.ahead = Math.min(beacon.epoch, MAX_EPOCH) - this.#options.ownRounds()
    if (beacon.leaving) author.pending = null
    this.setState(author, beacon.leaving ? 'left' : 'alive')
    return 'accept'
  }

  /**
   * A beacon signed with this peer's own key: one of its own that came back, or, where its number is ahead of all that were sent, one of another peer
   * that has the same key and began later.
   */
  #ofOurKey(bytes: Uint8Array): Verdict {
    const { incarnation, onUsurped } = this.#options
    try {
      if (isNewer(decodeBeacon(bytes), { incarnation, sequence: this.#sequence })) onUsurped()
    } catch {
      // It is no beacon, and says nothing of another peer with this key.
    }
    return 'ignore'
  }

  /** Tells of a change only. */
  setState(author: Author, state: PeerState): void {
    if (author.state === state) return
    this.#options.authors.change(author, { state })
    this.#options.onState(author, state)
  }

  /**
   * Estimated root mean square distance of the swarm's replicas from their mean; null until another peer's sketch is known. `identical`: peers
   * that hold this one's parameters, and whose sketches differ only by their age.
   */
  consensusDistance(identical: readonly PeerId[] = []): number | null {
    const { authors, clock } = this.#options
    const own = this.#sketch
    if (own === null) return null
    const others = authors.mixedLately(clock.now()).filter(({ id }) => !identical.includes(id))
    if (others.length === 0 && identical.length > 0) return 0
    const sketches = [...others.flatMap(({ beacon }) => (beacon === null ? [] : [beacon.sketch])), ...identical.map(() => own)]
    // An observer holds a copy of another's replica.
    if (!this.#options.observing) sketches.push(own)
    return sketches.length < 2 ? null : consensusDistance(sketches, this.#options.sketcher.dimension)
  }

  /** Time between two beacons, before jitter. */
  get periodMs(): number {
    const { authors, isCalm } = this.#options
    return Math.max(BEACON_PERIOD_MS, (isCalm ? CALM_BEACON_PERIOD_PER_PEER_MS : BEACON_PERIOD_PER_PEER_MS) * (authors.aliveCount + 1))
  }

  /** The same of a peer that makes no rounds. */
  get #longestMs(): number {
    const { authors, isCalm } = this.#options
    return Math.max(this.periodMs, isCalm ? Math.min(CALM_LONGEST_MS, CALM_LONGEST_PER_PEER_MS * (authors.aliveCount + 1)) : 0)
  }

  async #publish(): Promise<void> {
    const { network, run, clock, onPublished } = this.#options
    const bytes = await this.next()
    this.#own.spend(clock.now())
    onPublished(bytes)
    this.isHeard = (await network.publish(beaconTopic(run.id), bytes)) > 0
  }

  /** A beacon of this moment. */
  async next(): Promise<Uint8Array> {
    const { network, learner, epoch, incarnation } = this.#options
    await this.#refresh()
    const progress = learner.progress()
    this.#sequence++
    const beacon: Beacon = {
      incarnation,
      sequence: this.#sequence,
      epoch: epoch(),
      version: this.#options.snapshots.latest?.version ?? 0,
      steps: progress.steps,
      returnMean: progress.returnMean,
      digest: this.#digest,
      sketch: this.#sketch ?? new Float32Array(SKETCH_BUCKETS),
      holding: progress.holding,
      leaving: this.#leaving,
      observing: this.#options.observing,
      addresses: network.addresses(),
    }
    return encodeBeacon(beacon)
  }

  async #refresh(): Promise<void> {
    const { clock, run, onFailure } = this.#options
    const periodMs = Math.max(SKETCH_PERIOD_MS, SKETCH_MS_PER_PARAMETER * run.parameterCount)
    if (this.#leaving || clock.now() - this.#sketchedAtMs < periodMs) return
    if (periodMs === SKETCH_PERIOD_MS || this.#sketch === null) return this.#summarise()
    // That of a large model can take so long that others would call this peer silent, so the beacon goes out with the last one.
    this.#sketchedAtMs = clock.now()
    this.#summarise().catch(onFailure)
  }

  async #summarise(): Promise<void> {
    const { clock, snapshots, compute, sketcher } = this.#options
    const snapshot = await snapshots.recent(SKETCH_PERIOD_MS)
    this.#sketchedAtMs = clock.now()
    this.#digest = await compute.digest(snapshot.parameters)
    this.#sketch = sketcher.sketch(snapshot.parameters)
  }

  #markSilent(): void {
    const { authors, clock } = this.#options
    const limitMs = SILENT_AFTER_PERIODS * this.#longestMs
    for (const author of authors.alive()) {
      if (clock.now() - author.heardAtMs > limitMs) this.setState(author, 'silent')
    }
  }

  #refuse(author: Author, code: string, verdict: Verdict): Verdict {
    this.#options.refuse(author.id, code)
    return verdict
  }
}
