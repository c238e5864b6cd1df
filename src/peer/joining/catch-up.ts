/**
 * Brings a peer that has fallen far behind up to date, whether it has slept, was cut off, resumed an old checkpoint or joined through such
 * a peer. It saves its replica and takes that of the trusted peer that is furthest ahead, and tries until that succeeds. Meanwhile it sends
 * no parameters, and the others ignore those that it has sent. A guest's replica is never taken: among guests, averaging closes the gap.
 */
import { Sketcher } from '../../average/sketch.ts'
import type { PeerId } from '../../ports/network.ts'
import { withDeadline } from '../../util/deadline.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { countingSleep } from '../../util/sleep-time.ts'
import type { Author } from '../membership/authors.ts'
import type { PeerContext } from '../membership/context.ts'
import { reachPeer } from '../membership/reach-peer.ts'
import { keepReplaced } from '../run/replaced.ts'
import type { Way } from '../way.ts'
import { type Downloaded, download, maxBodyBytes } from './adopt.ts'
import { freezeMs, requestOffer } from './download.ts'
import { BEHIND, CATCH_UP, JOIN_TIMEOUT_MS } from './limits.ts'
import { FAR_SOURCE, farSource, judgeSource } from './source-check.ts'
import { Standings } from './standings.ts'

interface CatchUpOptions extends PeerContext {
  /** The peers that are reached without a relay. */
  readonly view: () => readonly PeerId[]
  readonly isGuest: (id: PeerId) => boolean
  readonly isInGroup: () => boolean
  /** The longest time between two heartbeats of a live peer. */
  readonly heartbeatMs: () => number
  readonly whileHeld: (work: () => Promise<void>) => Promise<void>
  /** Called after the replica has been replaced, before training continues. */
  readonly onReplaced: () => Promise<void>
}

export class CatchUp implements Way {
  readonly #options: CatchUpOptions
  readonly #standings: Standings
  readonly #now: () => number
  readonly #incarnations = new WeakMap<Author, number>()
  /** The trusted peers that were ahead when they were last heard. */
  readonly #ahead = new Set<Author>()
  readonly #counts = { catchUps: 0, catchUpsFailed: 0 }
  /** The highest version among the trusted peers whose replicas are together with this one. */
  #reached = 0
  #failuresInARow = 0

  constructor(options: CatchUpOptions) {
    this.#options = options
    this.#now = countingSleep(options.clock)
    this.#standings = new Standings(options.run.manifest.averaging.period, () => BEHIND.silentHeartbeats * options.heartbeatMs())
  }

  /** Whether this peer should not average for now. After several failed attempts it averages again, and so also comes back that way. */
  get isWaiting(): boolean {
    return this.#failuresInARow < CATCH_UP.attemptsAlone && this.#sources().length > 0
  }

  /** Call when this peer has copied the replica of `id` at this version. */
  copied(id: PeerId, version: number): void {
    this.#standings.level(id, { mine: version, theirs: version }, this.#now())
  }

  /** Call when `id` has downloaded this peer's replica at this version. */
  served(id: PeerId, version: number): void {
    this.#standings.serve(id, version, this.#now())
  }

  /** Call for each heartbeat, snapshot and change of another peer. */
  hear(author: Author, { version, incarnation }: { readonly version: number; readonly incarnation: number }): void {
    const { snapshots, isGuest } = this.#options
    if (snapshots.latest === null || author.beacon?.observing) return
    const { id } = author
    const nowMs = this.#now()
    const versions = { mine: Math.max(this.#reached, snapshots.version), theirs: version }
    this.#standings.hear(id, versions, nowMs, incarnation > (this.#incarnations.get(author) ?? incarnation))
    this.#incarnations.set(author, incarnation)
    const standing = this.#standings.of(id)
    const sinceMs = this.#standings.sinceMeetingMs(id, nowMs)
    if (standing === 'ahead' && !isGuest(id)) this.#ahead.add(author)
    else if (standing !== 'level' && sinceMs > BEHIND.ignoredMs) this.#standings.level(id, versions, nowMs)
    else if (standing === 'level' && sinceMs >= BEHIND.meetingMs && !isGuest(id) && this.#options.view().includes(id))
      this.#reached = Math.max(this.#reached, version)
  }

  /** Whether to leave out the parameters of `id`. A guest that is behind can only come back by averaging, so its exchanges go on. */
  ignores(id: PeerId, isExchange: boolean): boolean {
    return this.isWaiting || (this.#standings.of(id) === 'behind' && !(isExchange && this.#options.isGuest(id)))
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

  /** The peers that could bring this one up to date, furthest first. */
  #sources(): Author[] {
    const { authors, clock, view } = this.#options
    for (const author of this.#ahead)
      if (this.#standings.of(author.id) !== 'ahead' || !view().includes(author.id) || authors.isMuted(author, clock.now()))
        this.#ahead.delete(author)
    if (this.#ahead.size === 0) this.#failuresInARow = 0
    return [...this.#ahead].sort((a, b) => (b.beacon?.version ?? 0) - (a.beacon?.version ?? 0))
  }

  /** A slow or paused peer's replica is as recent as those that it averages with. Its checkpoints must say so, or it would seem behind. */
  #followVersion(): void {
    const { snapshots, run, isInGroup, onFailure } = this.#options
    if (this.#reached - snapshots.version > BEHIND.followedPeriods * run.manifest.averaging.period && !isInGroup())
      snapshots.raiseVersion(this.#reached).catch(onFailure)
  }

  async #attempt(source: Author): Promise<void> {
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

  async #download({ id, beacon }: Author): Promise<Downloaded> {
    const context = this.#options
    const { run, clock, network, signal } = context
    if (!network.peers().some((peer) => peer.id === id)) await reachPeer(context, beacon?.addresses ?? [])
    const late = new GrapevineError('timeout', 'network', 'That peer did not answer in time.')
    const limitMs = JOIN_TIMEOUT_MS + freezeMs(maxBodyBytes(run))
    const offer = await withDeadline(clock, limitMs, signal, late, (inTime) => requestOffer(context, id, maxBodyBytes(run), inTime))
    return download(id, offer, run, context, signal, new Sketcher(run.id, run.initial))
  }

  async #take(snapshot: Downloaded): Promise<void> {
    const { run, learner, snapshots, authors, isGuest, whileHeld, onReplaced, emit } = this.#options
    const { from, version, replica } = snapshot
    const witnesses = new Map([...authors.beacons()].filter(([id]) => this.#standings.of(id) === 'ahead' && !isGuest(id)))
    if (judgeSource(snapshot, witnesses, run.initial) === 'far') {
      emit({ event: 'warning', code: FAR_SOURCE, message: farSource(from, 'not taken') })
      return this.copied(from, version)
    }
    await whileHeld(async () => {
      const own = await snapshots.take()
      // A group may have given this peer its state meanwhile.
      if (own.version >= version) return
      const kept = await keepReplaced(own, run, this.#options)
      await learner.adopt(replica)
      await onReplaced()
      this.#counts.catchUps++
      emit({ event: 'caught_up', from, version, before: own.version, kept })
    })
    for (const { id, beacon } of this.#ahead) if (id === from || (beacon?.version ?? 0) <= version) this.copied(id, version)
  }
}
