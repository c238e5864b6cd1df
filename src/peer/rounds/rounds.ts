/**
 * Rounds with a common start, for groups of peers that cannot average every gradient. In a round, each member trains alone from the same
 * parameters (the start), for as long as the others do (pace.ts). The members then exchange their parameter changes, and each computes the
 * next start from all of them (start.ts).
 *
 * While the members' starts may differ, each sends its start along with its change, so that replicas agree again and newcomers catch up. If
 * no other peer is ready, or rounds do not help (backoff.ts), the learner trains without waiting.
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
import type { Exchange } from '../group/exchange.ts'
import { Group, type StateSummary } from '../group/group.ts'
import { DEADLINE } from '../group/limits.ts'
import type { Way, WayContext } from '../way.ts'
import { RoundsBackoff } from './backoff.ts'
import { type Contributed, packed, unpacked } from './contribution.ts'
import { LEAST_DEADLINE_MS, MOST_OVERRUN } from './limits.ts'
import { RoundPace } from './pace.ts'
import { type NextRound, nextRound } from './start.ts'

type TimedWork = RoundWork & { readonly beganAtMs: number; readonly endedAtMs: number }

/** The placeholder that a member announces instead of the hash of its next starting parameters, if it does not know that hash. */
const UNKNOWN = 0

export function roundsOf(context: WayContext): Way | null {
  if (context.run.cooperation.way !== 'rounds') return null
  const isAble = !context.observing && context.network.channel !== undefined
  return isAble ? new CommonRounds(context) : { status: () => ({ rounds: null }), facts: () => ({ inRounds: false }) }
}

export class CommonRounds extends Group {
  readonly #groups: readonly ParameterGroup[]
  /** Updates in a round, for algorithms that make one update per fixed-size rollout; else null. */
  readonly #period: number | null
  readonly #backoff = new RoundsBackoff()
  readonly #counts = { commonRounds: 0, commonLate: 0, commonWaitMs: 0 }
  /** Null while the learner trains without waiting. */
  #pace: RoundPace | null = null
  /** Iterations in the next round. */
  #iterations = 1
  #work: Promise<TimedWork | null> | null = null
  /** The digest of the parameters with which this peer begins the next round. */
  #digest = UNKNOWN
  #step: CommonStep | null = null

  constructor(options: WayContext) {
    super(options, 'rounds')
    this.#groups = parameterGroups(options.learner.describe().slices)
    const { manifest } = options.run
    this.#period = manifest.program || algorithmNamed(manifest.algorithm.id).shrinks ? null : manifest.averaging.period
  }

  override async leave(): Promise<void> {
    const wasPaced = this.#pace !== null
    this.#pace = this.#step = this.#work = null
    this.#digest = UNKNOWN
    if (wasPaced) await this.options.scaler.left()
    await super.leave()
  }

  facts(): Facts {
    return { ...this.#preconditions(), inRounds: this.status().rounds !== null }
  }

  status(): Pick<PeerStatus, 'rounds'> {
    const [step, pace, peers] = [this.#step, this.#pace, 1 + this.otherMembers().length]
    if (step === null || pace === null || peers === 1) return { rounds: null }
    // r measures how much the members' changes differ, and is at most the number of peers. It is capped here because it is a mean over past
    // rounds, which may have had more peers.
    return { rounds: { peers, r: Math.min(this.#backoff.r ?? step.r, peers), factor: step.factor, waiting: pace.waiting } }
  }

  counters(): Readonly<Record<string, number>> {
    const commonWaitMs = Math.round(this.#counts.commonWaitMs)
    return { ...this.#counts, commonWaitMs, commonMissed: this.missed, commonRefused: this.mailbox.refused }
  }

  #preconditions(): Facts {
    const { view, network, trusted, clock, learner } = this.options
    const trustedPeers = view().filter((id) => id !== network.id && trusted.may(id, 'give', 'group')).length
    const iterates = trustedPeers === 0 || learner.describe().iterates !== false
    return { trustedPeers, iterates, backoff: this.#backoff.against(clock.now()) }
  }

  protected get iterationMs(): number {
    return this.#pace?.roundMs || 1
  }

  /**
   * The longest iteration time that `members` report. It has a lower bound, because a group in its first round has not timed an iteration
   * yet.
   */
  protected iterationMsOf(members: readonly PeerId[]): number {
    return Math.max(DEADLINE.leastMs, ...this.presence.iterationMs(members))
  }

  /** Gradient averaging has priority, so this peer takes part in no rounds while that controls the learner, or is about to. */
  protected isWilling(): boolean {
    const { turns, learner, run } = this.options
    return (
      (turns.holder === this || (turns.holder === null && !turns.isReserved())) &&
      chooseCooperation(run.cooperation, this.#preconditions()).way === 'rounds' &&
      !learner.progress().holding
    )
  }

  /**
   * Starts this round's training early. The training does not depend on the group's plan (who takes part), so it can run while the members
   * exchange the statuses from which they compute that plan.
   */
  protected async prepare(): Promise<StateSummary> {
    const outside = this.takeOutside()
    if (outside !== null) await this.options.learner.mix(outside)
    if (this.#pace !== null) this.#work = this.#train()
    // The work is abandoned if no plan follows, and a failed learner reports its own failure.
    this.#work?.catch(() => undefined)
    return { digest: outside === null ? this.#digest : UNKNOWN, steps: 0, scheduleAt: 0 }
  }

  async #train(): Promise<TimedWork | null> {
    const { learner, clock } = this.options
    const beganAtMs = clock.now()
    const work = await learner.iterate(this.#iterations)
    return work && { ...work, beganAtMs, endedAtMs: clock.now() }
  }

  /** The work of this peer's first round. The learner first finishes its current iteration, which belongs to no round. */
  async #trainFirst(peers: number): Promise<TimedWork | null> {
    const { learner, scaler } = this.options
    if ((await learner.iterate(0)) === null) return null
    this.#pace = new RoundPace()
    this.#iterations = this.#period ?? 1
    await scaler.stepped(peers, 1)
    return this.#train()
  }

  protected async iterate(exchange: Exchange): Promise<boolean> {
    const { clock, signal, turns, scaler } = this.options
    const { cards, isNew } = exchange.plan
    const work = await (this.#work ?? this.#trainFirst(cards.length))
    if (work === null || signal.aborted) return false
    const [pace, workedMs] = [this.#pace!, work.endedAtMs - work.beganAtMs]
    pace.worked(workedMs)
    turns.moved(squaredDistance(work.start, work.end))

    // Before its first round, a newcomer must finish an iteration of the size that it used alone. That takes `split` times as long as the
    // group's smaller iterations, so the deadline is longer when the group has new members.
    const roundsMs = DEADLINE.iterations * Math.max(pace.roundMs, ...cards.map(({ iterationMs }) => iterationMs))
    exchange.deadlineMs = isNew ? scaler.now().split * roundsMs + DEADLINE.firstMs : roundsMs + LEAST_DEADLINE_MS
    this.#counts.commonLate += Number(exchange.dropParted())
    const { own, all } = await this.#contribute(exchange, work, pace)
    const waitedMs = clock.now() - work.endedAtMs
    this.#counts.commonWaitMs += waitedMs
    if (exchange.isSteady) pace.waited(waitedMs)

    const theirs = all.filter(({ author }) => author !== own.author)
    const next = theirs.length === 0 ? null : nextRound(this.#groups, all, work.start, own.digest)
    const step = next !== null && next.counted.length > 1 && next.counted.some(({ author }) => author === own.author) ? next.step : null
    const { waiting, isAtLeast, roundMs } = pace
    const isTooSlow = isAtLeast && workedMs > MOST_OVERRUN * roundMs
    this.#backoff.judge({ step: isTooSlow ? null : step, heard: theirs.length, waiting, isAtLeast }, clock.now())
    pace.agree(theirs)
    await this.#prepareNext(next, step, pace)
    this.report(exchange, (peer) => {
      const [other, squares] = [theirs.find(({ author }) => author === peer), sumOfSquares(work.end)]
      return other === undefined || squares === 0 ? null : Math.sqrt(squaredDistance(other.body.change, own.body.change) / squares)
    })
    return true
  }

  /** Sends this peer's change, and returns it with all valid contributions in rank order. */
  async #contribute(exchange: Exchange, { start, end, steps, scheduleSteps, normalisers }: RoundWork, { times }: RoundPace) {
    const { cards, tag } = exchange.plan
    const isAgreed = tag.digest !== UNKNOWN && cards.every(({ digest }) => digest === tag.digest)
    const body = { change: end.map((value, i) => value - start[i]!), normalisers, start: isAgreed ? null : start }
    const own: Contributed = { author: this.options.network.id, steps, scheduleSteps, digest: digestOf(start), ...times, body }
    const parts = await exchange.allGather(packed(own))
    const all = [...parts].flatMap(([author, part]) => unpacked(author, part, own) ?? [])
    this.mailbox.refused += parts.size - all.length
    return { own, all }
  }

  /**
   * Sets the start and the size of the next round. If `next` is null, the learner keeps its parameters. `step` is null if this peer's
   * change was not combined with any other.
   */
  async #prepareNext(next: NextRound | null, step: CommonStep | null, pace: RoundPace): Promise<void> {
    const { learner, scaler, onFailure } = this.options
    if (step !== null) {
      this.#step = step
      this.#counts.commonRounds++
    }
    this.#digest = next === null ? UNKNOWN : digestOf(next.start.parameters)
    // Not awaited: the learner handles calls in order, and would be idle during the round trip.
    if (next !== null) learner.takeStart(next.start).catch(onFailure)
    // First the number of peers sets the size of an iteration, then the pace says how many of those fit.
    const resize = (peers: number | null) => scaler.stepped(peers, this.#period === null ? pace.work : 1)
    const { split } = scaler.now()
    await resize(step && 1 + this.otherMembers().length)
    pace.plan(split / scaler.now().split)
    const iterations = await resize(null)
    this.#iterations = this.#period === null ? iterations : Math.max(1, Math.round(pace.work * this.#period))
  }
}
