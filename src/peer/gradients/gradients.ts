/**
 * Gradient averaging among trusted peers. A group makes the same updates as one learner with all the members' samples. A peer joins only if
 * that is worthwhile (choice.ts). Members whose state differs first copy the group's, and then all run the iteration (iteration.ts). An
 * iteration is one rollout and its updates. Within a rollout, a member's normalisers see only its own new samples.
 *
 * `view()` lists the live peers, including this one. A learner is `holding` while it is paused.
 */
import { agreedGrowth } from '../../cooperation/group-growth.ts'
import { bottleneckOf, groupMs, soonerWithOneMore, transferMs } from '../../cooperation/group-time.ts'
import { staysOutWarning } from '../../cooperation/texts.ts'
import type { Facts, Reason } from '../../cooperation/types.ts'
import type { PeerStatus } from '../../observe/events.ts'
import type { PeerSpeed, StateDigest } from '../../ports/group.ts'
import type { PeerId } from '../../ports/network.ts'
import { MAX_GROUP_PEERS, type MemberStatus } from '../../wire/group/messages.ts'
import type { Exchange } from '../group/exchange.ts'
import { Group, type StateSummary } from '../group/group.ts'
import { DEADLINE, GATHERING, MAX_PARAMETERS, PATIENCE, STATE_BYTES_PER_PARAMETER } from '../group/limits.ts'
import { keepReplaced } from '../run/replaced.ts'
import type { CooperationContext, CooperationMode } from '../way.ts'
import { GroupChoice } from './choice.ts'
import { agreeOnState, learnInGroup, mixOutsiders } from './iteration.ts'
import { Times } from './times.ts'

export function gradientsOf(context: CooperationContext): CooperationMode | null {
  if (context.run.cooperation.way !== 'gradients') return null
  const gradients = whyNever(context)
  return gradients === null ? new GradientAveraging(context) : { facts: () => ({ gradients }) }
}

/** Why this peer can be in no group for as long as it runs, or null if it can be in one. */
function whyNever({ run, learner, network, trusted, observing, averagesGradients }: CooperationContext): Reason | null {
  if (observing) return 'observing'
  if (!averagesGradients) return 'group_off'
  if (trusted.scope === 'none') return 'untrusted'
  if (learner.describe().group === undefined) return 'no_gradients'
  if (network.channel === undefined) return 'no_streams'
  return run.parameterCount > MAX_PARAMETERS ? 'large_model' : null
}

export class GradientAveraging extends Group {
  readonly #times: Times
  readonly #choice: GroupChoice
  readonly #counts = {
    groupIterations: 0,
    groupCopies: 0,
    groupWaitMs: 0,
    groupAheadMs: 0,
    groupAllReduces: 0,
    groupFirstMs: 0,
    groupLaterMs: 0,
  }
  /** The learner's state summary between iterations. Null while the learner trains on its own. */
  #stateDigest: StateDigest | null = null
  #beganAtMs = 0
  #hasWarned = false
  /** For each join request, when this member first saw it, and after how many of its iterations. */
  readonly #requested = new WeakMap<MemberStatus, { readonly atMs: number; readonly iterations: number }>()

  constructor(options: CooperationContext) {
    const { engine, group } = options.learner.describe()
    super(options, engine.split(' ')[0]!)
    this.#times = new Times(group!)
    this.#choice = new GroupChoice(options, this.presence, this.#times)
    if (options.isLockStep) this.#times.iterationMs = 1
  }

  override async run(): Promise<void> {
    const { learner, clock } = this.options
    this.#resize()
    const release = learner.onProgress((progress) => this.#stateDigest === null && this.#times.alone(progress, clock.now()))
    await super.run().finally(release)
  }

  /**
   * Announces this peer and measures its links. It also ends the rollout early if newcomers are waiting to join, and warns once if this
   * peer stays out of an existing group.
   */
  protected override look(): void {
    const others = this.#others()
    if (this.isWilling()) this.#choice.measure(others)
    if (!this.#hasWarned && this.#stateDigest === null && others.length >= 2 && this.#whyAlone() !== 'none_ready') {
      this.#hasWarned = true
      this.options.emit(staysOutWarning(this.#whyAlone()))
    }
    if (this.#isAwaitedByNewcomers()) this.options.learner.hurry?.()
    super.look()
  }

  #isAwaitedByNewcomers(): boolean {
    const otherMembers = this.otherMembers()
    if (1 + otherMembers.length >= MAX_GROUP_PEERS) return false
    const now = { atMs: this.options.clock.now(), iterations: this.#counts.groupIterations }
    return [...this.mailbox.joinRequests.values()].some((request) => {
      const seen = this.#requested.get(request) ?? now
      this.#requested.set(request, seen)
      const isDue = now.atMs - seen.atMs >= GATHERING.groupMs && now.iterations - seen.iterations < GATHERING.rollouts
      return isDue && !otherMembers.includes(request.id)
    })
  }

  #resize(): void {
    if (this.options.run.manifest.algorithm?.sizing) this.#times.resize(this.options.learner.progress())
  }

  override leave(): Promise<void> {
    this.#stateDigest = null
    this.#times.restart()
    return super.leave()
  }

  facts(): Facts {
    return { gradients: this.otherMembers().length > 0 ? 'member' : this.#whyAlone() }
  }

  status(): Pick<PeerStatus, 'group'> {
    const [{ spent, groupMs: measuredMs }, otherMembers] = [this.#times, this.otherMembers()]
    if (otherMembers.length === 0) return { group: null }
    const facts = this.#choice.factsWith(otherMembers)
    const times = spent &&
      facts &&
      measuredMs && {
        ...{ collecting: spent.collecting / measuredMs, updating: spent.updating / measuredMs, waiting: spent.waiting / measuredMs },
        soonerWithOneMore: otherMembers.length + 1 < MAX_GROUP_PEERS ? soonerWithOneMore(facts, spent.waiting) : 1,
      }
    const gain = this.options.gain.now([this.options.network.id, ...otherMembers])
    const speedup = times && gain && { factor: gain.factor, limit: bottleneckOf(this.statuses, measuredMs) }
    return { group: { peers: 1 + otherMembers.length, share: this.share, ...(times ? { times } : {}), ...(speedup ? { speedup } : {}) } }
  }

  /**
   * The speed of a member of this peer's group, from the times of whole iterations. Those are steadier than heartbeats where iterations are
   * long. Undefined for any other peer, and until an iteration has been timed.
   */
  speedOf(peer: PeerId): PeerSpeed | undefined {
    const [status, { stated, groupMs: measuredMs }] = [this.statuses.find(({ id }) => id === peer), this.#times]
    if (status === undefined || !measuredMs) return undefined
    const withoutWaits = (1_000 * stated.steps) / (status.aloneMs ?? status.iterationMs)
    // A member with a limited step rate briefly runs faster after a wait.
    return { now: Math.min(withoutWaits, (1_000 * status.share * stated.steps) / measuredMs), withoutWaits }
  }

  counters(): Readonly<Record<string, number>> {
    const counts = Object.fromEntries(Object.entries(this.#counts).map(([name, count]) => [name, Math.round(count)]))
    return { ...counts, groupMissed: this.missed, groupRefused: this.mailbox.refused }
  }

  /** The other members of this peer's group, or else those of the group that it could join. */
  #others(): readonly PeerId[] {
    return this.otherMembers().length > 0 ? this.otherMembers() : (this.presence.otherGroup([this.options.network.id]) ?? [])
  }

  #whyAlone(): Reason {
    return this.#choice.stopped ?? this.#choice.against(this.#choice.factsWith(this.#others())) ?? 'none_ready'
  }

  protected get iterationMs(): number {
    return this.#times.iterationMs ?? 1
  }

  protected iterationMsOf(members: readonly PeerId[]): number {
    const facts = this.#choice.factsWith(members)
    return facts === null ? 0 : this.#times.scale(facts.growth) * groupMs(facts.othersMs, facts)
  }

  protected isWilling(others?: readonly PeerId[]): boolean {
    if (others) return this.#choice.against(this.#choice.factsWith(others)) === null
    const { view, isLockStep, learner } = this.options
    const isFew = view().length > 1 && (!isLockStep || view().length <= MAX_GROUP_PEERS)
    const { holding, outage } = learner.progress()
    return isFew && this.#times.iterationMs !== null && this.#choice.stopped === null && !holding && outage === undefined
  }

  protected async prepare(isJoining: boolean): Promise<StateSummary | null> {
    const { learner, clock, isLockStep, signal } = this.options
    const times = this.#times
    if (isLockStep) {
      if (!(await this.#holdForGroup())) return null
    } else if (isJoining && this.#stateDigest !== null) await this.leave()
    else if (!isJoining && this.#stateDigest === null)
      await clock.sleep(Math.min(GATHERING.mostMs, GATHERING.iterations * times.scale() * this.iterationMs), signal).catch(() => undefined)
    this.#beganAtMs = clock.now()
    // A learner outside a group keeps training until it is admitted, so it reports a random state digest. That digest matches no other
    // member's, which ensures that one member's state is copied to the rest.
    const state = this.#stateDigest ?? { ...learner.progress().position!, digest: this.random.uint32() }
    const aloneMs = Math.min(this.iterationMs, times.aloneMs ?? times.stated.expectedMs ?? this.iterationMs)
    return { ...state, aloneMs, growth: this.#choice.growthWith(this.#others()) }
  }

  /** Makes the learner wait for the group. Returns false if it is paused. */
  async #holdForGroup(): Promise<boolean> {
    const answer = await this.options.learner.inGroup!({ kind: 'waitForGroup' })
    this.#stateDigest = answer !== null && 'stateDigest' in answer ? answer.stateDigest : null
    return this.#stateDigest !== null
  }

  /** Sets how long this member waits for the others, and returns the expected time of the iteration. */
  #setDeadline(exchange: Exchange): number {
    const { statuses, isNew, tag } = exchange.plan
    this.#resize()
    const claimedMs = Math.max(this.#times.groupMs ?? 0, ...statuses.map(({ share, iterationMs }) => share * iterationMs))
    const ms = this.#times.scale(agreedGrowth(statuses)) * Math.min(claimedMs, DEADLINE.timesAlone * this.iterationMs)
    // `tag.digest` is the hash of the state that the group starts from. Members with another hash must copy that state.
    const lacking = statuses.filter(({ digest }) => digest !== tag.digest).length
    const copyMs = lacking && transferMs(STATE_BYTES_PER_PARAMETER * this.options.run.parameterCount, lacking, exchange.link)
    exchange.deadlineMs = DEADLINE.iterations * ms + copyMs + (isNew ? DEADLINE.firstMs : DEADLINE.leastMs)
    return ms
  }

  protected async iterate(exchange: Exchange): Promise<boolean> {
    const { clock, isLockStep, network } = this.options
    const { statuses, isNew, tag, source } = exchange.plan
    const statusOf = (peer: PeerId): MemberStatus | undefined => statuses.find(({ id }) => id === peer)
    if (this.#stateDigest === null) {
      this.#beganAtMs = clock.now()
      if (!(await this.#holdForGroup())) return false
    }
    let expectedMs = this.#setDeadline(exchange)
    if (statusOf(network.id)!.digest !== tag.digest) {
      this.#counts.groupCopies++
      // `learned.steps` counts the steps of all peers that the weights have learned from, so it is copied with them.
      this.options.learned.steps = this.options.remotes.get(source)?.heartbeat?.learnedSteps ?? this.options.learned.steps
      // Save the replica that is about to be replaced. The write is not awaited, so that the group does not wait for the disk.
      if (isNew && !isLockStep)
        keepReplaced(await this.options.snapshots.take(), this.options.run, this.options).catch(this.options.onFailure)
    }
    if (!(await agreeOnState(this.options, exchange, this.mailbox))) return false
    if (isNew) {
      // Compute the deadline again, because the state copied from the group may have a larger rollout size.
      expectedMs = this.#setDeadline(exchange)
      this.#times.restart()
    }
    // `mixes` marks a member that holds a parameter change from peers outside the group.
    if (statuses.some(({ mixes }) => mixes)) await mixOutsiders(this.options, exchange, this.takeOutside())
    const made = await learnInGroup(this.options, exchange, PATIENCE.iterations * expectedMs + PATIENCE.leastMs)
    if (made === null) return false

    const { stateDigest, allReduceMs } = made
    const { ownSteps, steps } = stateDigest
    const { collecting, updating, ahead } = stateDigest.worked!
    const waiting = Math.max(0, clock.now() - this.#beganAtMs - collecting - updating)
    const spent = this.#times.paced({ collecting, updating, waiting }, ownSteps)
    this.#stateDigest = stateDigest
    const allSteps = Math.max(ownSteps, steps - (statusOf(source)?.steps ?? steps))
    this.options.learned.steps += allSteps - ownSteps
    this.#counts.groupIterations++
    this.#counts.groupWaitMs += spent.waiting
    this.#counts.groupAheadMs += ahead
    this.#counts.groupAllReduces += allReduceMs.length
    for (const [i, ms] of allReduceMs.entries()) this.#counts[i === 0 ? 'groupFirstMs' : 'groupLaterMs'] += ms
    // Adds this member's share of the squared distance that the parameters moved, which bounds the changes from outside peers.
    this.ownSquares += stateDigest.movedSquares * this.share
    // Only an iteration with the same members as the previous one is timed.
    if (exchange.isSteady && !isLockStep) {
      this.#times.together(spent, ownSteps, allSteps)
      this.#choice.judge(exchange.otherMembers)
    }
    this.report(exchange)
    return true
  }
}
