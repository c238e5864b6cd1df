/**
 * Gradient averaging among trusted peers. A group makes the same updates as one learner with all the members' samples. Before each
 * iteration:
 *
 * 1. A peer that is in no group, or hears of a larger one (presence.ts), sends a join request ("knock") to that group's members and waits.
 *    It does so only if joining is worthwhile (choice.ts).
 * 2. The members exchange their statuses (the "roll call"): state digests, speeds, and the join requests that they have received.
 * 3. From these, each member computes the same plan (plan.ts) and welcomes the newcomers.
 * 4. Members whose state differs copy the group's state, and all run the iteration (iteration.ts, exchange.ts).
 *
 * There is no leader. If members disagree about who is present, they split into separate groups, which merge again by step 1. A peer that
 * is left alone trains without waiting.
 */
import { groupMs, soonerWithOneMore } from '../../cooperation/group-time.ts'
import { staysOutWarning } from '../../cooperation/texts.ts'
import type { Facts, Reason } from '../../cooperation/types.ts'
import type { PeerStatus } from '../../observe/events.ts'
import type { Standing } from '../../ports/group.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import { seededRandom } from '../../util/random.ts'
import { type Card, MAX_GROUP_PEERS, type Message, type Plan } from '../../wire/gradients/messages.ts'
import { tellMixed } from '../averaging/mixing.ts'
import { type TurnTaker, takeTurns } from '../turns.ts'
import type { Way, WayContext } from '../way.ts'
import { GroupChoice } from './choice.ts'
import { Exchange } from './exchange.ts'
import { agreeOnState, learnTogether, mixOutsiders } from './iteration.ts'
import { DEADLINE, LOOK_PERIOD_MS, MAX_PARAMETERS } from './limits.ts'
import { Mailbox } from './mailbox.ts'
import { nextPlan } from './plan.ts'
import { Presence } from './presence.ts'
import { Times } from './times.ts'

/** The `strategy` reported in `mix` events. */
const STRATEGY = 'gradients'

export function gradientsOf(context: WayContext): Way | null {
  const { run, learner, network, trusted, observing, averagesGradients } = context
  const isAble = learner.describe().group !== undefined && network.channel !== undefined && run.parameterCount <= MAX_PARAMETERS
  const isWanted = run.cooperation.way === 'rounds' && averagesGradients && !observing && trusted.scope !== 'none'
  return isAble && isWanted ? new GradientAveraging(context) : null
}

export class GradientAveraging implements Way, TurnTaker {
  readonly #options: WayContext
  readonly #self: PeerId
  readonly #random: Random
  readonly #mailbox: Mailbox
  readonly #presence: Presence
  readonly #times: Times
  readonly #choice: GroupChoice
  readonly #counts = { groupIterations: 0, groupMissed: 0, groupCopies: 0, groupWaitMs: 0 }
  /** The all-reduces of the current or last iteration. Null if this peer is in no group. */
  #exchange: Exchange | null = null
  /** The learner's state summary between iterations. Null while the learner trains on its own. */
  #standing: Standing | null = null
  /** The sum of the deltas from averaging with peers outside the group, since the last iteration began. */
  #outside: Float32Array | null = null
  #reportedAtMs = Number.NEGATIVE_INFINITY
  #hasWarned = false

  constructor(options: WayContext) {
    this.#options = options
    this.#self = options.network.id
    this.#random = seededRandom(this.#self, options.incarnation)
    this.#mailbox = new Mailbox(options)
    this.#presence = new Presence(options, this.#mailbox)
    this.#times = new Times(options.learner.describe().group!)
    this.#choice = new GroupChoice(options, this.#presence, this.#times)
    if (options.driven) this.#times.iterationMs = 1
  }

  start(): void {
    this.#mailbox.open((peer) => this.mates().includes(peer))
    this.#presence.listen()
  }

  async run(): Promise<void> {
    const { learner, clock } = this.#options
    const release = learner.onProgress((progress) => this.#standing === null && this.#times.alone(progress, clock.now()))
    await takeTurns(this.#options, this, async () => {
      await clock.sleep(0)
      await this.#mailbox.until(() => this.#isCalled(), LOOK_PERIOD_MS)
    }).finally(release)
  }

  async once(): Promise<boolean> {
    const { turns, clock, driven } = this.#options
    this.#look()
    // In lock step, peers announce themselves and then send join requests within one instant of virtual time. Yield twice to let both
    // arrive.
    for (let turn = 0; driven && turn < 2 && !this.#isCalled(); turn++) await clock.sleep(0)
    if (!this.#isCalled() && this.#standing === null) return false
    await this.#presence.connect(this.#exchange === null ? this.#presence.peers().slice(0, 2 * MAX_GROUP_PEERS) : [])
    return turns.take(this, async () => this.#isCalled() && this.#make())
  }

  async leave(): Promise<void> {
    const { learner } = this.#options
    const outside = this.#outside
    this.#part()
    this.#standing = this.#outside = null
    await learner.release()
    if (outside !== null) await learner.mix(outside)
  }

  mates(): readonly PeerId[] {
    return this.#exchange?.mates ?? []
  }

  absorb(delta: Float32Array): void {
    this.#outside = this.#outside?.map((value, i) => value + delta[i]!) ?? delta.slice()
  }

  facts(): Facts {
    return { gradients: this.mates().length > 0 ? 'member' : this.#whyAlone() }
  }

  status(): Pick<PeerStatus, 'group'> {
    const [{ spent, groupMs: measuredMs }, mates] = [this.#times, this.mates()]
    if (mates.length === 0) return { group: null }
    const facts = this.#choice.factsWith(mates)
    const times = spent &&
      facts &&
      measuredMs && {
        ...{ collecting: spent.collecting / measuredMs, updating: spent.updating / measuredMs, waiting: spent.waiting / measuredMs },
        soonerWithOneMore: mates.length + 1 < MAX_GROUP_PEERS ? soonerWithOneMore(facts, spent.waiting) : 1,
      }
    return { group: { peers: 1 + mates.length, share: this.#share, ...(times ? { times } : {}) } }
  }

  counters(): Readonly<Record<string, number>> {
    return { ...this.#counts, groupWaitMs: Math.round(this.#counts.groupWaitMs), groupRefused: this.#mailbox.refused }
  }

  get #members(): PeerId[] {
    return [this.#self, ...this.mates()].sort()
  }

  get #share(): number {
    return this.#exchange?.plan.cards.find(({ id }) => id === this.#self)?.share ?? 1
  }

  #whyAlone(): Reason {
    return (
      this.#choice.stopped ?? this.#choice.against(this.#choice.factsWith(this.#presence.otherGroup([this.#self]) ?? [])) ?? 'none_ready'
    )
  }

  #isWilling(): boolean {
    const { view, driven, learner } = this.#options
    const isFew = view().length > 1 && (!driven || view().length <= MAX_GROUP_PEERS)
    return isFew && this.#times.iterationMs !== null && this.#choice.stopped === null && !learner.progress().holding
  }

  #isCalled(): boolean {
    return (this.mates().length > 0 || this.#mailbox.knocks.size > 0 || this.#choice.target(this.#members) !== null) && this.#isWilling()
  }

  /** Announces this peer's group, measures its links, and warns once if it stays out of an existing group. */
  #look(): void {
    const isWilling = this.#isWilling()
    const others = this.mates().length > 0 ? this.mates() : (this.#presence.otherGroup([this.#self]) ?? [])
    this.#presence.say(isWilling ? this.#members : [], this.#times.iterationMs ?? 1)
    if (isWilling) this.#choice.measure(others)
    if (this.#hasWarned || this.#exchange !== null || others.length < 2 || this.#whyAlone() === 'none_ready') return
    this.#hasWarned = true
    this.#options.emit(staysOutWarning(this.#whyAlone()))
  }

  /** Runs one iteration. Returns false if this peer turns out not to be in a group. */
  async #make(): Promise<boolean> {
    const { learner, clock, turns, driven } = this.#options
    const beganAtMs = clock.now()
    if (this.#standing === null || driven) {
      const answer = await learner.inGroup!({ kind: 'stand' })
      if (answer === null || !('standing' in answer)) return false
      this.#standing = answer.standing
    }
    const target = this.#choice.target(this.#members)
    const plan = target === null ? await this.#callRoll() : await this.#knock(target)
    if (plan === null) return false

    const exchange = this.#begin(plan)
    const outside = this.#outside
    this.#outside = null
    if (this.#standing.digest !== plan.tag.digest) this.#counts.groupCopies++
    const isAgreed = await agreeOnState(this.#options, exchange, this.#mailbox)
    if (isAgreed) await mixOutsiders(this.#options, exchange, outside)
    const made = isAgreed ? await learnTogether(this.#options, exchange) : null
    const lost = plan.cards.map(({ id }) => id).filter((id) => !this.#members.includes(id))
    this.#presence.forget(lost)
    this.#counts.groupMissed += lost.length
    if (made === null || exchange.mates.length === 0) this.#choice.failed()
    if (made === null) return false

    const { standing, collecting, updating } = made
    const waiting = clock.now() - beganAtMs - collecting - updating
    this.#standing = standing
    this.#counts.groupIterations++
    this.#counts.groupWaitMs += waiting
    turns.moved(standing.movedSquares * this.#share)
    if (!plan.isNew && lost.length === 0 && !driven) {
      this.#times.together({ collecting, updating, waiting }, standing.ownSteps)
      this.#choice.judge(exchange.mates)
    }
    this.#report(exchange)
    return true
  }

  #begin(plan: Plan): Exchange {
    const { clock } = this.#options
    const before = this.#exchange?.plan.tag ?? null
    const longestMs = Math.max(this.#times.groupMs ?? 0, ...plan.cards.map(({ share, iterationMs }) => share * iterationMs))
    const deadlineMs = DEADLINE.iterations * longestMs + (plan.isNew ? DEADLINE.firstMs : DEADLINE.leastMs)
    this.#exchange = new Exchange({ self: this.#self, clock, mailbox: this.#mailbox, plan, before, deadlineMs })
    if (plan.isNew) this.#times.restart()
    this.#presence.say(this.#members, this.#times.iterationMs!)
    return this.#exchange
  }

  #card(reaches: PeerId[]): Card {
    const { digest, steps, scheduleAt } = this.#standing!
    const own = { id: this.#self, serial: this.#random.uint32(), iterationMs: this.#times.iterationMs!, share: this.#share }
    return { ...own, digest, steps, scheduleAt, reaches: reaches.slice(0, 2 * MAX_GROUP_PEERS), mixes: this.#outside !== null }
  }

  async #callRoll(): Promise<Plan | null> {
    const [last, mailbox] = [this.#exchange, this.#mailbox]
    // Drop join requests that are already fulfilled. A newcomer may have been admitted through another member.
    for (const { id, serial } of last?.plan.cards ?? []) if (mailbox.knocks.get(id)?.serial === serial) mailbox.knocks.delete(id)
    mailbox.keep(this.mates())
    const knocking = [...mailbox.knocks.keys()]
      .filter((id) => !this.mates().includes(id))
      .sort()
      .slice(0, MAX_GROUP_PEERS - this.#members.length)
    const own = { card: this.#card([...this.mates(), ...knocking]), newcomers: knocking.map((id) => mailbox.knocks.get(id)!) }
    if (last !== null) mailbox.send(last.mates, { kind: 'roll', tag: last.plan.tag, ...own })
    const plan = nextPlan([own, ...((await last?.gather('roll'))?.values() ?? [])], last?.plan ?? null)
    const has = (peer: PeerId) => plan.cards.some(({ id }) => id === peer)
    last?.drop(last.mates.filter((id) => !has(id)))
    for (const id of knocking) if (has(id) || last === null) mailbox.knocks.delete(id)
    if (!has(this.#self) || plan.cards.length < 2) return null
    mailbox.send(knocking.filter(has), { kind: 'welcome', plan })
    return plan
  }

  /**
   * Asks to join `group`, and returns the plan from its welcome. Returns null if no welcome arrives in time, or the group changes
   * meanwhile.
   */
  async #knock(group: readonly PeerId[]): Promise<Plan | null> {
    const mailbox = this.#mailbox
    this.#part()
    const card = this.#card(this.#presence.reached([...new Set([...group, ...this.#presence.peers()])]))
    const facts = this.#choice.factsWith(group)!
    const isWelcome = (message: Message): message is Message<'welcome'> =>
      message.kind === 'welcome' && message.plan.cards.some(({ id, serial }) => id === card.id && serial === card.serial)
    const asked = new Set<PeerId>()
    let plan = null as Plan | null
    const isOver = () => {
      for (const id of asked) plan ??= mailbox.take(id, isWelcome)?.plan ?? null
      const now = plan === null ? this.#presence.otherGroup([this.#self]) : null
      if (!now?.some((id) => group.includes(id))) return true
      // Every member must get the join request, including any that joined while we were waiting.
      mailbox.send(
        now.filter((id) => !asked.has(id)),
        { kind: 'knock', card },
      )
      for (const id of now) asked.add(id)
      return false
    }
    const isInTime = await mailbox.until(isOver, DEADLINE.leastMs + DEADLINE.iterations * groupMs(facts.othersMs, facts))
    const members = plan?.cards.map(({ id }) => id) ?? []
    mailbox.send(
      [...asked].filter((id) => !members.includes(id)),
      { kind: 'knock', card: null },
    )
    if (!isInTime) this.#choice.failed()
    return plan
  }

  #part(): void {
    this.#exchange?.drop()
    this.#exchange = null
    this.#mailbox.keep([])
    this.#times.restart()
  }

  /** Emits one `mix` event per other member, no more often than parameter averaging would. */
  #report({ mates, bytes }: Exchange): void {
    const { clock, authors, minPeriodMs } = this.#options
    const receivedAtMs = clock.now()
    if (receivedAtMs - this.#reportedAtMs < minPeriodMs) return
    this.#reportedAtMs = receivedAtMs
    for (const author of mates.map((id) => authors.hear(id, receivedAtMs)))
      tellMixed(
        { author, version: author.beacon?.version ?? 0, distance: 0, bytes: bytes.get(author.id) ?? 0, receivedAtMs },
        STRATEGY,
        this.#options,
      )
  }
}
