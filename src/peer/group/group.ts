/**
 * A group of trusted peers that train in step. This class keeps its members together; its subclass (peer/gradients) runs their iterations,
 * between which parameter averaging is applied. Before each iteration:
 *
 * 1. A peer that is in no group, or hears of a larger one (presence.ts), sends a join request to that group's members, and keeps training.
 * 2. The members exchange their statuses: state digests, speeds, and the join requests that they have received.
 * 3. From these, each member computes the same plan (plan.ts) and welcomes the newcomers.
 *
 * There is no leader. If members disagree about who is present, they split into separate groups, which merge again by step 1. A peer that
 * is left alone trains without waiting. The message that carries a member's status has the kind `roll`.
 *
 * A peer's `incarnation` rises at each restart. `Beside` is the interface through which parameter averaging hands over changes from peers
 * outside the group: `absorb` queues one for all members, and `addWaiting` adds the queued ones to an array.
 */
import { arrayMaths } from '../../engines/wasm/kernels/arrays.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import { seededRandom } from '../../util/random.ts'
import { turns } from '../../util/turns.ts'
import { MAX_GROUP_PEERS, type MemberStatus, type Plan } from '../../wire/group/messages.ts'
import type { Beside } from '../gossip/beside.ts'
import { tellMixed } from '../gossip/rule.ts'
import type { CooperationContext, CooperationMode } from '../way.ts'
import { Exchange } from './exchange.ts'
import { requestToJoin } from './join-request.ts'
import { DEADLINE, JOIN_REQUEST_AGAIN_MS, LOOK_PERIOD_MS } from './limits.ts'
import { Mailbox } from './mailbox.ts'
import { nextPlan } from './plan.ts'
import { Presence } from './presence.ts'
import { outranks } from './prospect.ts'

export type StateSummary = Pick<MemberStatus, 'digest' | 'steps' | 'scheduleAt' | 'aloneMs' | 'growth'>

export abstract class Group implements CooperationMode, Beside {
  protected readonly options: CooperationContext
  protected readonly mailbox: Mailbox
  protected readonly presence: Presence
  /** The number of times that another member was lost. */
  protected missed = 0
  readonly #self: PeerId
  protected readonly random: Random
  /** The all-reduces of the current or last iteration. Null if this peer is in no group. */
  #exchange: Exchange | null = null
  #state: StateSummary | null = null
  /** The sum of the deltas from averaging with peers outside the group, since the last iteration began. */
  #outside: Float32Array | null = null
  /** While this peer asks to join: the peers with which it expects to be in a group. */
  readonly #expected = new Set<PeerId>()
  /** Whether the group decides when the learner trains. */
  #hasLearner = false
  /** Runs the iterations and averaging steps one at a time. */
  readonly #inTurn = turns()
  /** The squared distance by which this peer's own updates have moved its parameters, since `takeOwnMove`. */
  protected ownSquares = 0
  #requestAtMs = Number.NEGATIVE_INFINITY
  #requestAgainMs = JOIN_REQUEST_AGAIN_MS.first
  #reportedAtMs = Number.NEGATIVE_INFINITY

  /** Only peers with the same compute `engine` form a group. */
  constructor(options: CooperationContext, engine: string) {
    this.options = options
    this.#self = options.network.id
    this.random = seededRandom(this.#self, options.incarnation)
    this.mailbox = new Mailbox(options)
    this.presence = new Presence(options, this.mailbox, engine)
  }

  /** The iteration time that this peer announces. */
  protected abstract get iterationMs(): number
  /** The expected iteration time of a group of other peers. */
  protected abstract iterationMsOf(members: readonly PeerId[]): number
  /** Whether this peer currently takes part at all, or with `others`, whether joining them is worthwhile. */
  protected abstract isWilling(others?: readonly PeerId[]): boolean
  /** Readies the learner for an iteration. Returns null if the learner is paused. `isJoining` says that a join request follows. */
  protected abstract prepare(isJoining: boolean): Promise<StateSummary | null>
  /** Runs the planned iteration. Returns false if this peer could not finish it. */
  protected abstract iterate(exchange: Exchange): Promise<boolean>

  start(): void {
    this.mailbox.open((peer) => this.otherMembers().includes(peer) || this.#expected.has(peer))
    this.presence.listen()
  }

  /** Resolves as soon as the peer stops, without waiting for the current iteration, which may take minutes. */
  async run(): Promise<void> {
    const { clock, signal, onFailure } = this.options
    let isBusy = false
    const loop = async (): Promise<void> => {
      while (!signal.aborted) {
        isBusy = true
        if (await this.once().catch(onFailure)) continue
        isBusy = false
        await clock.sleep(0)
        await this.mailbox.until(() => this.#hasGroupWork(), LOOK_PERIOD_MS)
      }
    }
    const keepLooking = async (): Promise<void> => {
      while (!signal.aborted) {
        if (isBusy) this.look()
        await clock.sleep(LOOK_PERIOD_MS, signal).catch(() => undefined)
      }
    }
    await Promise.race([loop(), keepLooking(), new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }))])
  }

  /**
   * Announces this peer's presence. This is called before and during each iteration, so that a newcomer can find the group before the
   * iteration ends.
   */
  protected look(): void {
    this.presence.say(this.isWilling() ? this.#members : [], this.iterationMs)
    if (this.#exchange === null) this.mailbox.wake()
  }

  /** Runs one iteration with other peers. Returns false if there is none to take part in. */
  async once(): Promise<boolean> {
    const { clock, isLockStep } = this.options
    this.look()
    // When a simulation drives them in lock step, peers announce themselves and then send join requests within one instant of virtual time.
    // Yield twice to let both arrive.
    for (let turn = 0; isLockStep && turn < 2 && !this.#hasGroupWork(); turn++) await clock.sleep(0)
    const isIdle = () => !this.#hasGroupWork() && !this.#hasLearner
    if (isIdle()) return false
    return this.#inTurn(async () => {
      if (isIdle()) return false
      let isMade = false
      try {
        isMade = this.#hasGroupWork() && (await this.#runIteration())
        return isMade
      } finally {
        this.#hasLearner = isMade
        if (!isMade) await this.leave()
      }
    })
  }

  /** Leaves the group, and lets the learner train on its own. */
  async leave(): Promise<void> {
    const { learner, onFailure } = this.options
    const outside = this.takeOutside()
    this.#dropMembers()
    // Not awaited: the learner handles calls in order, and one that trains alone answers only after its iteration.
    Promise.all([learner.release(), outside && learner.mix(outside)]).catch(onFailure)
  }

  otherMembers(): readonly PeerId[] {
    return this.#exchange?.otherMembers ?? []
  }

  /**
   * Applies a `delta` from parameter averaging between two iterations: a member keeps it for the whole group, and any other peer calls
   * `add`. The next queued task need not wait for `add` to finish, because the learner handles calls in order.
   */
  async mix(delta: Float32Array, add: () => Promise<void>): Promise<void> {
    const { added } = await this.#inTurn(async () => ({ added: this.absorb(delta) || add() }))
    await added
  }

  takeOwnMove(): number {
    const move = Math.sqrt(this.ownSquares)
    this.ownSquares = 0
    return move
  }

  absorb(delta: Float32Array): boolean {
    if (!this.#hasLearner && this.#exchange === null) return false
    const sum = delta.slice()
    this.addWaiting(sum)
    this.#outside = sum
    return true
  }

  addWaiting(parameters: Float32Array): void {
    if (this.#outside !== null) arrayMaths().axpy(parameters, 1, this.#outside)
  }

  protected takeOutside(): Float32Array | null {
    const outside = this.#outside
    this.#outside = null
    return outside
  }

  /** The members' statuses in the current iteration. */
  protected get statuses(): readonly MemberStatus[] {
    return this.#exchange?.plan.statuses ?? []
  }

  protected get share(): number {
    return this.statuses.find(({ id }) => id === this.#self)?.share ?? 1
  }

  /** Emits one `mix` event per other member, no more often than parameter averaging would. */
  protected report({ otherMembers, bytes }: Exchange): void {
    const { clock, remotes, minPeriodMs } = this.options
    const receivedAtMs = clock.now()
    if (receivedAtMs - this.#reportedAtMs < minPeriodMs) {
      for (const id of otherMembers) remotes.hear(id, receivedAtMs).mixedBytes += bytes.get(id) ?? 0
      return
    }
    this.#reportedAtMs = receivedAtMs
    for (const id of otherMembers) {
      const remote = remotes.hear(id, receivedAtMs)
      const mixed = { author: remote, version: remote.heartbeat?.version ?? 0, distance: 0, bytes: bytes.get(id) ?? 0, receivedAtMs }
      tellMixed(mixed, 'gradients', this.options)
    }
  }

  get #members(): PeerId[] {
    return [this.#self, ...this.otherMembers()].sort()
  }

  #hasGroupWork(): boolean {
    return this.isWilling() && (this.otherMembers().length > 0 || this.mailbox.joinRequests.size > 0 || this.#target() !== null)
  }

  /** The group that this peer should move to, or null if there is none. */
  #target(): readonly PeerId[] | null {
    const other = this.presence.otherGroup(this.#members)
    const isBetter = other !== null && outranks(other, this.#members)
    return isBetter && this.options.clock.now() >= this.#requestAtMs && this.isWilling(other) ? other : null
  }

  /** Delays the next join request, with exponential backoff, after one went unanswered or the group was lost. */
  #failed(): void {
    this.#requestAtMs = this.options.clock.now() + this.#requestAgainMs - JOIN_REQUEST_AGAIN_MS.first
    this.#requestAgainMs = Math.min(JOIN_REQUEST_AGAIN_MS.last, 2 * this.#requestAgainMs)
  }

  /** Runs one iteration. Returns false if this peer turns out not to be in a group. */
  async #runIteration(): Promise<boolean> {
    this.#state = await this.prepare(this.#target() !== null)
    if (this.#state === null) return false
    const [target, asked] = [this.#target(), this.otherMembers()]
    const plan = target === null ? await this.#exchangeStatuses() : await this.#requestToJoin(target)
    if (target === null) this.missed += asked.length - this.otherMembers().length
    if (plan === null) return false

    const before = this.#exchange?.plan.tag ?? null
    const exchange = new Exchange({ self: this.#self, clock: this.options.clock, mailbox: this.mailbox, plan, before })
    this.#exchange = exchange
    this.presence.say(this.#members, this.iterationMs)
    const isMade = await this.iterate(exchange)
    this.presence.forget(exchange.lost)
    this.missed += exchange.lost.length
    if (!isMade || exchange.otherMembers.length === 0) this.#failed()
    else if (exchange.isSteady) this.#requestAgainMs = Math.max(JOIN_REQUEST_AGAIN_MS.first, this.#requestAgainMs / 2)
    return isMade
  }

  #ownStatus(reaches: PeerId[]): MemberStatus {
    const { digest, steps, scheduleAt, aloneMs, growth } = this.#state!
    const own = { id: this.#self, serial: this.random.uint32(), iterationMs: this.iterationMs, share: this.share }
    const { link: probed } = this.presence
    const link = probed !== null && Number.isFinite(probed.latencyMs + probed.msPerByte) ? probed : undefined
    return {
      ...own,
      link,
      aloneMs,
      growth,
      digest,
      steps,
      scheduleAt,
      reaches: reaches.slice(0, 2 * MAX_GROUP_PEERS),
      mixes: this.#outside !== null,
    }
  }

  async #exchangeStatuses(): Promise<Plan | null> {
    const [last, mailbox] = [this.#exchange, this.mailbox]
    // Drop join requests that are already fulfilled. A newcomer may have been admitted through another member.
    for (const { id, serial } of last?.plan.statuses ?? [])
      if (mailbox.joinRequests.get(id)?.serial === serial) mailbox.joinRequests.delete(id)
    mailbox.keep(this.otherMembers())
    const requesters = [...mailbox.joinRequests.keys()]
      .filter((id) => !this.otherMembers().includes(id))
      .sort()
      .slice(0, MAX_GROUP_PEERS - this.#members.length)
    const own = {
      status: this.#ownStatus([...this.otherMembers(), ...requesters]),
      newcomers: requesters.map((id) => mailbox.joinRequests.get(id)!),
    }
    if (last !== null) mailbox.send(last.otherMembers, { kind: 'roll', tag: last.plan.tag, ...own })
    const plan = nextPlan([own, ...((await last?.gather('roll'))?.values() ?? [])], last?.plan ?? null)
    const has = (peer: PeerId) => plan.statuses.some(({ id }) => id === peer)
    last?.drop(last.otherMembers.filter((id) => !has(id)))
    for (const id of requesters) if (has(id) || last === null) mailbox.joinRequests.delete(id)
    if (!has(this.#self) || plan.statuses.length < 2) return null
    mailbox.send(requesters.filter(has), { kind: 'welcome', plan })
    return plan
  }

  /**
   * Asks to join `group`, and returns the plan from its welcome. Returns null if no welcome arrives in time, or the group changes
   * meanwhile.
   */
  async #requestToJoin(group: readonly PeerId[]): Promise<Plan | null> {
    this.#dropMembers()
    const ms = DEADLINE.firstMs + DEADLINE.iterations * this.iterationMsOf(group)
    const context = { ...this.options, mailbox: this.mailbox, presence: this.presence, expected: this.#expected }
    const { plan, isInTime } = await requestToJoin(context, group, this.#ownStatus([]), ms)
    if (!isInTime) this.#failed()
    return plan
  }

  #dropMembers(): void {
    this.#exchange?.drop()
    this.#exchange = null
    this.mailbox.keep([])
  }
}
