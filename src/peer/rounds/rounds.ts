/**
 * Rounds with a common start: synchronous rounds in which trusted peers all begin from the same parameters. In each round, a peer:
 *
 * 1. trains for as long as the others do (pace.ts);
 * 2. publishes its parameter change (transport.ts), or skips the round and drops the change if the others have already finished;
 * 3. waits for the others' changes, up to a deadline (inbox.ts);
 * 4. sets its replica to the result, which all peers compute alike (start.ts).
 *
 * There is no leader: a peer follows the highest round number that it receives. While the starting parameters may differ, contributions
 * include them, so that replicas agree again and late peers catch up. If no other peer is ready, or rounds do not help (backoff.ts), the
 * learner trains without waiting.
 */

import { squaredDistance, sumOfSquares } from '../../average/distance.ts'
import { type CommonStep, type ParameterGroup, parameterGroups } from '../../average/rounds/step.ts'
import { chooseCooperation } from '../../cooperation/choose.ts'
import type { Facts } from '../../cooperation/types.ts'
import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import type { PeerStatus } from '../../observe/events.ts'
import type { RoundWork } from '../../ports/learner.ts'
import type { PeerId } from '../../ports/network.ts'
import { digestOf } from '../../util/digest.ts'
import { tellMixed } from '../averaging/mixing.ts'
import { type TurnTaker, takeTurns } from '../turns.ts'
import type { Way, WayContext } from '../way.ts'
import { RoundsBackoff } from './backoff.ts'
import { type Arrived, Inbox } from './inbox.ts'
import { LOOK_PERIOD_MS } from './limits.ts'
import { RoundPace } from './pace.ts'
import { type Contributed, type NextRound, nextRound } from './start.ts'
import { RoundTransport } from './transport.ts'

/** The `strategy` reported in `mix` events. */
const STRATEGY = 'rounds'

export function roundsOf(context: WayContext): Way | null {
  if (context.run.cooperation.way !== 'rounds') return null
  return context.observing ? { status: () => ({ rounds: null }) } : new CommonRounds(context)
}

export class CommonRounds implements Way, TurnTaker {
  readonly #options: WayContext
  readonly #groups: readonly ParameterGroup[]
  readonly #inbox: Inbox
  readonly #transport: RoundTransport
  /** Updates in a round, for algorithms that make one update per fixed-size rollout; else null. */
  readonly #period: number | null
  readonly #backoff = new RoundsBackoff()
  readonly #counts = { commonRounds: 0, commonLate: 0, commonMissed: 0, commonWaitMs: 0 }
  /** Null while the learner trains without waiting. */
  #pace: RoundPace | null = null
  /** The learner declined the last request to begin a round. */
  #declines = false
  #round = 0
  /** Iterations in the next round; null before the first. */
  #iterations: number | null = null
  /** The digest of the starting parameters that all peers in the round are known to share, or null if theirs may differ. */
  #agreed: number | null = null
  #step: CommonStep | null = null
  /** How long after the others this peer began the current round; below 0: before them. */
  #lateMs = 0
  #reportedAtMs = Number.NEGATIVE_INFINITY

  constructor(options: WayContext) {
    this.#options = options
    this.#groups = parameterGroups(options.learner.describe().slices)
    const { manifest } = options.run
    this.#period = manifest.program || algorithmNamed(manifest.algorithm.id).shrinks ? null : manifest.averaging.period
    this.#inbox = new Inbox(options.clock)
    this.#transport = new RoundTransport({ ...options, onMessage: (author, message, bytes) => this.#inbox.take(author, message, bytes) })
  }

  start(): void {
    this.#transport.serve()
    if (this.#options.driven) this.#transport.listen(this.#isWilling())
  }

  async run(): Promise<void> {
    const { clock, signal } = this.#options
    await takeTurns(this.#options, this, () => clock.sleep(LOOK_PERIOD_MS, signal))
    this.#inbox.keep([])
  }

  /** Runs one round, unless gradient averaging, which has priority, controls the learner. */
  once(): Promise<boolean> {
    const { turns, learner } = this.#options
    const round = async () => {
      const isReady = !learner.progress().holding && this.#isWilling()
      this.#transport.listen(isReady)
      return isReady && this.#transport.ready().length > 0 && this.#make()
    }
    if ((turns.holder ?? this) !== this) this.#transport.listen(false)
    return turns.take(this, round, true)
  }

  mates(): readonly PeerId[] {
    return this.#pace === null ? [] : this.#inbox.mates()
  }

  facts(): Facts {
    const iterates = !(this.#declines && this.#options.run.manifest.program)
    return { ...this.#preconditions(), inRounds: this.#step !== null && this.#pace !== null, iterates }
  }

  status(): Pick<PeerStatus, 'rounds'> {
    const [step, pace] = [this.#step, this.#pace]
    if (step === null || pace === null) return { rounds: null }
    const peers = 1 + this.#inbox.notes().length
    // r is a mean over past rounds, which may have had more peers.
    return { rounds: { peers, r: Math.min(this.#backoff.r ?? step.r, peers), factor: step.factor, waiting: pace.waiting } }
  }

  counters(): Readonly<Record<string, number>> {
    return { ...this.#counts, commonWaitMs: Math.round(this.#counts.commonWaitMs) }
  }

  #preconditions(): Facts {
    return { trustedPeers: this.#transport.trusted().length, backoff: this.#backoff.against(this.#options.clock.now()) }
  }

  #isWilling(): boolean {
    return chooseCooperation(this.#options.run.cooperation, this.#preconditions()).way === 'rounds'
  }

  /** Runs one round. Returns false if the learner is paused, or does not work in iterations. */
  async #make(): Promise<boolean> {
    const { learner, clock, driven, signal } = this.#options
    // Before the first round, let the learner finish its current iteration, which belongs to no round.
    this.#declines = this.#pace === null && (await learner.iterate(0)) === null
    if (this.#declines) return false
    this.#pace ??= new RoundPace()
    const pace = this.#pace
    const beganAtMs = clock.now()
    const work = await learner.iterate(this.#iterations ?? this.#period ?? 1)
    if (work === null || signal.aborted) return false
    const endedAtMs = clock.now()
    pace.worked(endedAtMs - beganAtMs)
    this.#options.turns.moved(squaredDistance(work.start, work.end))

    const { own, isLate } = await this.#contribute(work, pace)
    // In lock step, peers finish at the same virtual time but run one after another. Yield, so that the others can publish.
    if (driven) await clock.sleep(0)
    // An early peer also waits for the planned end of the round, or it would leave the others behind.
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
    await this.#prepareNext(next, isTogether ? next.step : null, pace)
    this.#agreed = isPerfect ? digestOf(next.start.parameters) : null
    if (next !== null) this.#report(theirs, own, work)
    this.#inbox.ended(own.round)
    return true
  }

  /** How long ago most other peers ended `round`, if this peer is out of step with them; negative: they have not ended it yet. */
  #behindMs(round: number, isLate: boolean, pace: RoundPace): number {
    const nowMs = this.#options.clock.now()
    const theirsAtMs = this.#inbox.halfInAtMs(round)
    // The others continued either immediately, or after waiting for this peer until their deadline.
    if (theirsAtMs !== null) return isLate ? Math.max(0, nowMs - theirsAtMs - pace.deadlineMs / 2) : 0
    // Changes of the previous round are still in the inbox if they arrived after this peer had ended it.
    const beganAtMs = this.#inbox.halfInAtMs(round - 1)
    return beganAtMs === null ? 0 : Math.min(0, nowMs - beganAtMs - pace.roundMs - pace.times.waitMs)
  }

  /**
   * Whether the others have finished `round` without this peer. A higher round number alone does not show that, because a peer that was cut
   * off counts rounds faster.
   */
  #isLeftBehind(round: number, scheduleSteps: number, pace: RoundPace): boolean {
    const nowMs = this.#options.clock.now()
    const furthest = Math.max(...this.#inbox.notes().map((note) => (note.round === round && note.steps > 0 ? note.scheduleSteps : -1)))
    if (round > this.#round + 1) return furthest > scheduleSteps
    return furthest >= scheduleSteps && nowMs - (this.#inbox.halfInAtMs(round) ?? nowMs) > pace.deadlineMs
  }

  /** Publishes this peer's parameter change from `work`, or a notice that it skips the round. */
  async #contribute(work: RoundWork, pace: RoundPace): Promise<{ readonly own: Contributed; readonly isLate: boolean }> {
    const { network, incarnation } = this.#options
    this.#inbox.keep(this.#transport.ready())
    const round = Math.max(this.#round + 1, this.#inbox.newestRound())
    const { start, end, steps, scheduleSteps, normalisers } = work
    const isLate = steps === 0 || this.#isLeftBehind(round, scheduleSteps, pace)
    const digest = digestOf(start)
    const isAgreed = digest === this.#agreed && this.#inbox.notes().every((note) => note.round < round || note.digest === digest)
    const body = { change: end.map((value, i) => value - start[i]!), normalisers, start: isAgreed ? null : start }
    const note = { round, steps, scheduleSteps, digest, ...pace.times }
    this.#round = round
    await this.#transport.publish(isLate ? { ...note, steps: 0, body: null } : { ...note, body })
    return { own: { ...note, body, author: network.id, incarnation }, isLate }
  }

  /**
   * Sets the start and the size of the next round. If `next` is null, the learner keeps its parameters. `step` is null if this peer took no
   * common step.
   */
  async #prepareNext(next: NextRound | null, step: CommonStep | null, pace: RoundPace): Promise<void> {
    const { learner, scaler, clock, onFailure } = this.#options
    if (step !== null) {
      this.#step = step
      this.#counts.commonRounds++
    }
    this.#backoff.judge({ step, heard: this.mates().length, waiting: pace.waiting, isAtLeast: pace.isAtLeast }, clock.now())
    // Not awaited: the learner handles calls in order, and would be idle during the round trip.
    if (next !== null) learner.takeStart(next.start).catch(onFailure)
    // First the number of peers sets the size of an iteration, then the pace says how many of those fit.
    const resize = (peers: number | null) => scaler.stepped(peers, this.#period === null ? pace.work : 1)
    const { split } = scaler.now()
    await resize(step && 1 + this.mates().length)
    pace.plan(this.#lateMs, split / scaler.now().split)
    const iterations = await resize(null)
    this.#iterations = this.#period === null ? iterations : Math.max(1, Math.round(pace.work * this.#period))
  }

  async leave(): Promise<void> {
    const { learner, scaler } = this.#options
    if (this.#pace === null) return
    this.#pace = null
    this.#step = null
    this.#agreed = null
    this.#iterations = null
    this.#lateMs = 0
    this.#inbox.keep([])
    await scaler.left()
    await learner.release()
  }

  /** One `mix` event per contributing peer, at most as often as averaging emits them. */
  #report(theirs: readonly Arrived[], own: Contributed, { end }: RoundWork): void {
    const { clock, authors, minPeriodMs } = this.#options
    if (clock.now() - this.#reportedAtMs < minPeriodMs) return
    this.#reportedAtMs = clock.now()
    const norm = Math.sqrt(sumOfSquares(end))
    for (const { author: id, body, bytes, atMs } of theirs) {
      const author = authors.hear(id, atMs)
      const distance = norm === 0 ? null : Math.sqrt(squaredDistance(body.change, own.body.change)) / norm
      tellMixed({ author, version: author.beacon?.version ?? 0, distance, bytes, receivedAtMs: atMs }, STRATEGY, this.#options)
    }
  }
}
