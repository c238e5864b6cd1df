/**
 * Rounds with a common start, among trusted peers that are ready for them. In each round a peer
 *
 *   1. has its learner work for as long as the others do (pace.ts),
 *   2. publishes its change (transport.ts); if the others have gone on without it, it passes instead, and its change is dropped,
 *   3. waits for theirs, up to a deadline (inbox.ts),
 *   4. and sets its replica to what all of them compute (start.ts).
 *
 * Nobody leads: a peer follows the highest round that it hears of. While anything is amiss, contributions carry their starts, from which
 * differences heal and late peers catch up. With no such peer there, or where rounds do not pay (sharing/worth.ts), the learner goes at its own pace.
 */

import { squaredDistance, sumOfSquares } from '../../average/distance.ts'
import { Contributor } from '../../average/rounds/contributor.ts'
import { type CommonStep, type ParameterGroup, parameterGroups } from '../../average/rounds/step.ts'
import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import type { RoundWork } from '../../ports/learner.ts'
import type { PeerId } from '../../ports/network.ts'
import { MAX_ROUND_PEERS } from '../../wire/rounds/limits.ts'
import type { Beside } from '../averaging/beside.ts'
import { tellMixed } from '../averaging/mixing.ts'
import type { Scaler } from '../averaging/scaler.ts'
import type { PeerContext } from '../membership/context.ts'
import { hasRounds, type RoundsStanding } from '../sharing/mode.ts'
import { RoundsWorth } from '../sharing/worth.ts'
import { type Arrived, Inbox } from './inbox.ts'
import { LOOK_PERIOD_MS } from './limits.ts'
import { RoundPace } from './pace.ts'
import { type Contributed, digestOf, type NextRound, nextRound } from './start.ts'
import { RoundTransport } from './transport.ts'

/** What `mix` events name as strategy. */
const STRATEGY = 'rounds'

interface CommonRoundsOptions extends PeerContext {
  readonly scaler: Scaler
  /** All peers that take part in the run and are reached directly, this one included. */
  readonly view: () => readonly PeerId[]
  readonly minPeriodMs: number
  /** Rounds come only when `once` is called, on all peers at the same time. */
  readonly driven: boolean
}

/** Null in a run without such rounds, and for a peer that only observes. */
export function commonRoundsOf(options: CommonRoundsOptions): CommonRounds | null {
  return hasRounds(options.run.manifest) && !options.observing ? new CommonRounds(options) : null
}

export class CommonRounds implements Beside {
  readonly #options: CommonRoundsOptions
  readonly #groups: readonly ParameterGroup[]
  readonly #contributor: Contributor
  readonly #inbox: Inbox
  readonly #transport: RoundTransport
  /** Where an iteration is one update on a rollout that cannot be shortened, so many count as one; else null. */
  readonly #period: number | null
  readonly #worth = new RoundsWorth()
  readonly #counts = { commonRounds: 0, commonLate: 0, commonMissed: 0, commonWaitMs: 0 }
  /** Null while the learner goes at its own pace. */
  #pace: RoundPace | null = null
  #turn: Promise<unknown> = Promise.resolve()
  /** The learner would not begin a round when it was last asked. */
  #declines = false
  #round = 0
  /** Of the next round; null: those of a first one. */
  #iterations: number | null = null
  /** Digest of the start that, for all this peer knows, all its mates have; null: some may have another. */
  #agreed: number | null = null
  #step: CommonStep | null = null
  /** How long after the others this peer began the round under way; below 0: before them. */
  #lateMs = 0
  #ownSquares = 0
  #toldAtMs = Number.NEGATIVE_INFINITY

  constructor(options: CommonRoundsOptions) {
    this.#options = options
    this.#groups = parameterGroups(options.learner.describe().slices)
    this.#contributor = new Contributor(this.#groups)
    const { manifest } = options.run
    this.#period = manifest.program || algorithmNamed(manifest.algorithm.id).shrinks ? null : manifest.averaging.period
    this.#inbox = new Inbox(options.clock)
    this.#transport = new RoundTransport({ ...options, onMessage: (author, message, bytes) => this.#inbox.take(author, message, bytes) })
  }

  start(): void {
    this.#transport.serve()
    if (this.#options.driven) this.#transport.listen(this.#isWilling())
  }

  /** Resolves as soon as the peer stops: the iteration under way may take minutes. */
  async run(): Promise<void> {
    const { signal } = this.#options
    await Promise.race([this.#loop(), new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }))])
    this.#inbox.keep([])
  }

  async #loop(): Promise<void> {
    const { clock, signal, onFailure } = this.#options
    while (!signal.aborted) {
      const goesOn = await this.once().catch(async (error: unknown) => {
        onFailure(error)
        await this.#leave()
        return false
      })
      if (!goesOn) await clock.sleep(LOOK_PERIOD_MS, signal)
    }
  }

  /** One round. False: there is none to take part in, and the learner goes at its own pace. */
  once(): Promise<boolean> {
    return this.between(async () => {
      const isReady = !this.#options.learner.progress().holding && this.#isWilling()
      this.#transport.listen(isReady)
      const made = isReady && this.#transport.ready().length > 0 && (await this.#make())
      if (!made) await this.#leave()
      return made
    })
  }

  between<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work)
    this.#turn = done.catch(() => undefined)
    return done
  }

  mates(): readonly PeerId[] {
    return this.#pace === null ? [] : this.#inbox.mates()
  }

  takeOwnMove(): number {
    const move = Math.sqrt(this.#ownSquares)
    this.#ownSquares = 0
    return move
  }

  standing(): RoundsStanding {
    const [step, pace] = [this.#step, this.#pace]
    const peers = 1 + this.#inbox.notes().length
    if (step !== null && pace !== null)
      return { kind: 'rounds', peers, r: this.#worth.r ?? step.r, factor: step.factor, waiting: pace.waiting }
    const reason = this.#transport.trusted().length >= MAX_ROUND_PEERS ? 'many_peers' : this.#worth.against(this.#options.clock.now())
    if (reason === null && this.#declines && this.#options.run.manifest.program)
      return { kind: 'averages', reason: 'no_iterations', r: null }
    return reason === null ? { kind: 'ready' } : { kind: 'averages', reason, r: this.#worth.r }
  }

  counters(): Readonly<Record<string, number>> {
    return { ...this.#counts, commonWaitMs: Math.round(this.#counts.commonWaitMs) }
  }

  #isWilling(): boolean {
    const trusted = this.#transport.trusted().length
    return trusted > 0 && trusted < MAX_ROUND_PEERS && this.#worth.against(this.#options.clock.now()) === null
  }

  /** False: the learner holds, or makes no iterations. */
  async #make(): Promise<boolean> {
    const { learner, clock, driven, signal } = this.#options
    // The iteration under way belongs to no round.
    this.#declines = this.#pace === null && (await learner.iterate(0)) === null
    if (this.#declines) return false
    this.#pace ??= new RoundPace()
    const pace = this.#pace
    const beganAtMs = clock.now()
    const work = await learner.iterate(this.#iterations ?? this.#period ?? 1)
    if (work === null || signal.aborted) return false
    const endedAtMs = clock.now()
    pace.worked(endedAtMs - beganAtMs)
    this.#ownSquares += squaredDistance(work.start, work.end)

    const { own, isLate } = await this.#contribute(work, pace)
    // Peers in lock step end at the same instant, one after the other.
    if (driven) await clock.sleep(0)
    // One that is early waits for the planned end as well, or it would leave all others behind.
    const earlyMs = Math.max(0, beganAtMs - this.#lateMs + pace.roundMs - endedAtMs)
    const missed = await this.#inbox.gather(own.round, Math.min(earlyMs, pace.deadlineMs / 2) + pace.deadlineMs)
    const waitedMs = clock.now() - endedAtMs
    pace.waited(waitedMs)
    this.#counts.commonWaitMs += waitedMs
    this.#counts.commonMissed += missed
    this.#counts.commonLate += Number(isLate)

    const theirs = this.#inbox.contributions(own.round)
    const all = [...theirs, ...(isLate ? [] : [own])].sort((a, b) => (a.author < b.author ? -1 : 1))
    const next = all.length === 0 || this.mates().length === 0 ? null : nextRound(this.#groups, all, work.start, own.digest)
    pace.agree(this.#inbox.notes())
    this.#lateMs = this.#behindMs(own.round, isLate, pace)
    const isTogether = next !== null && next.counted.length > 1 && next.counted.includes(own)
    const isPerfect = isTogether && theirs.length === this.#inbox.notes().length && theirs.every(({ digest }) => digest === own.digest)
    this.#contributor.took(next?.counted.includes(own) ? next.step : null)
    await this.#goOn(next, isTogether ? next.step : null, pace)
    this.#agreed = isPerfect ? digestOf(next.start.parameters) : null
    if (next !== null) this.#tell(theirs, own, work)
    this.#inbox.ended(own.round)
    return true
  }

  /** How long ago most mates ended `round`, where this peer is out of step with them; below 0: they have yet to. */
  #behindMs(round: number, isLate: boolean, pace: RoundPace): number {
    const nowMs = this.#options.clock.now()
    const theirsAtMs = this.#inbox.halfInAtMs(round)
    // They went on at once, or after waiting a deadline for this peer.
    if (theirsAtMs !== null) return isLate ? Math.max(0, nowMs - theirsAtMs - pace.deadlineMs / 2) : 0
    // Their changes of the round before are still there if they came after this peer had ended that one, too.
    const beganAtMs = this.#inbox.halfInAtMs(round - 1)
    return beganAtMs === null ? 0 : Math.min(0, nowMs - beganAtMs - pace.roundMs - pace.times.waitMs)
  }

  /** Whether the others have ended `round` without this peer. A higher number alone does not say so: a peer that was cut off counts faster. */
  #isLeftBehind(round: number, scheduleSteps: number, pace: RoundPace): boolean {
    const nowMs = this.#options.clock.now()
    const furthest = Math.max(...this.#inbox.notes().map((note) => (note.round === round && note.steps > 0 ? note.scheduleSteps : -1)))
    if (round > this.#round + 1) return furthest > scheduleSteps
    return furthest >= scheduleSteps && nowMs - (this.#inbox.halfInAtMs(round) ?? nowMs) > pace.deadlineMs
  }

  /** Publishes the change of `work`, or that this peer passes. */
  async #contribute(work: RoundWork, pace: RoundPace): Promise<{ readonly own: Contributed; readonly isLate: boolean }> {
    const { network, incarnation } = this.#options
    this.#inbox.keep(this.#transport.ready())
    const round = Math.max(this.#round + 1, this.#inbox.newestRound())
    const { scheduleSteps, normalisers } = work
    const isLate = work.steps === 0 || this.#isLeftBehind(round, scheduleSteps, pace)
    const digest = digestOf(work.start)
    const isAgreed = digest === this.#agreed && this.#inbox.notes().every((note) => note.round < round || note.digest === digest)
    const { change, report, steps } = this.#contributor.contribute(work.start, work.end, work.steps, work.moves)
    const body = { change, report, normalisers, start: isAgreed ? null : work.start }
    const note = { round, steps, scheduleSteps, digest, ...pace.times }
    this.#round = round
    await this.#transport.publish(isLate ? { ...note, steps: 0, body: null } : { ...note, body })
    return { own: { ...note, body, author: network.id, incarnation }, isLate }
  }

  /** Tells the learner what the next round begins with and how much to do in it. `next` null: it goes on from where it is. `step` null: it took none with others. */
  async #goOn(next: NextRound | null, step: CommonStep | null, pace: RoundPace): Promise<void> {
    const { learner, scaler, clock, onFailure } = this.#options
    if (step !== null) {
      this.#step = step
      this.#counts.commonRounds++
    }
    this.#worth.judge({ step, heard: this.mates().length, waiting: pace.waiting, isAtLeast: pace.isAtLeast }, clock.now())
    // Calls are served in their order, and waiting for the answer would keep the learner standing for longer.
    if (next !== null) learner.takeStart(next.start).catch(onFailure)
    // First r sets the size of an iteration, then the pace says how many of those fit.
    const resize = (by: CommonStep | null) => scaler.stepped(by, this.#period === null ? pace.work : 1)
    const { split } = scaler.now()
    await resize(step)
    pace.plan(this.#lateMs, split / scaler.now().split)
    const iterations = await resize(null)
    this.#iterations = this.#period === null ? iterations : Math.max(1, Math.round(pace.work * this.#period))
  }

  /** The learner goes on at its own pace. */
  async #leave(): Promise<void> {
    const { learner, scaler } = this.#options
    if (this.#pace === null) return
    this.#pace = null
    this.#step = null
    this.#agreed = null
    this.#iterations = null
    this.#lateMs = 0
    this.#inbox.keep([])
    this.#contributor.took(null)
    await scaler.left()
    await learner.release()
  }

  /** One `mix` event for each mate, no more often than ordinary averaging tells of its own. */
  #tell(theirs: readonly Arrived[], own: Contributed, { end }: RoundWork): void {
    const { clock, authors, minPeriodMs } = this.#options
    if (clock.now() - this.#toldAtMs < minPeriodMs) return
    this.#toldAtMs = clock.now()
    const norm = Math.sqrt(sumOfSquares(end))
    for (const { author: id, body, bytes, atMs } of theirs) {
      const author = authors.hear(id, atMs)
      const distance = norm === 0 ? null : Math.sqrt(squaredDistance(body.change, own.body.change)) / norm
      tellMixed({ author, version: author.beacon?.version ?? 0, distance, bytes, receivedAtMs: atMs }, STRATEGY, this.#options)
    }
  }
}
