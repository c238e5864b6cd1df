/**
 * Gradient averaging among trusted peers. A group makes the same updates as one learner with all the members' samples. A peer joins only if
 * that is worthwhile (choice.ts). Members whose state differs first copy the group's, and then all run the iteration (iteration.ts).
 */
import { groupMs, soonerWithOneMore, speedupOf } from '../../cooperation/group-time.ts'
import { staysOutWarning } from '../../cooperation/texts.ts'
import type { Facts, Reason } from '../../cooperation/types.ts'
import type { PeerStatus } from '../../observe/events.ts'
import type { StateDigest } from '../../ports/group.ts'
import type { PeerId } from '../../ports/network.ts'
import { MAX_GROUP_PEERS } from '../../wire/group/messages.ts'
import type { Exchange } from '../group/exchange.ts'
import { Group, type StateSummary } from '../group/group.ts'
import { DEADLINE, MAX_PARAMETERS, PATIENCE } from '../group/limits.ts'
import type { Way, WayContext } from '../way.ts'
import { GroupChoice } from './choice.ts'
import { agreeOnState, learnInGroup, mixOutsiders } from './iteration.ts'
import { Times } from './times.ts'

export function gradientsOf(context: WayContext): Way | null {
  const { run, learner, network, trusted, observing, averagesGradients } = context
  const isAble = learner.describe().group !== undefined && network.channel !== undefined && run.parameterCount <= MAX_PARAMETERS
  const isWanted = run.cooperation.way === 'rounds' && averagesGradients && !observing && trusted.scope !== 'none'
  return isAble && isWanted ? new GradientAveraging(context) : null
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

  constructor(options: WayContext) {
    const { engine, group } = options.learner.describe()
    // Released peers do not follow a rule for the sizes. Under another name, their groups and ours stay apart, and average parameters.
    super(options, 'gradients', `${engine.split(' ')[0]}${options.run.manifest.algorithm?.sizing ? '-sized' : ''}`)
    this.#times = new Times(group!)
    this.#choice = new GroupChoice(options, this.presence, this.#times)
    if (options.driven) this.#times.iterationMs = 1
  }

  override async run(): Promise<void> {
    const { learner, clock } = this.options
    const release = learner.onProgress((progress) => this.#stateDigest === null && this.#times.alone(progress, clock.now()))
    await super.run().finally(release)
  }

  /** Also measures this peer's links, and warns once if it stays out of an existing group. */
  override once(): Promise<boolean> {
    const others = this.#others()
    if (this.isWilling()) this.#choice.measure(others)
    if (!this.#hasWarned && this.#stateDigest === null && others.length >= 2 && this.#whyAlone() !== 'none_ready') {
      this.#hasWarned = true
      this.options.emit(staysOutWarning(this.#whyAlone()))
    }
    return super.once()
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
    return {
      group: { peers: 1 + otherMembers.length, share: this.share, ...(times ? { times, speedup: speedupOf(this.cards, measuredMs) } : {}) },
    }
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
    return facts === null ? 0 : this.#times.scale * groupMs(facts.othersMs, facts)
  }

  protected isWilling(others?: readonly PeerId[]): boolean {
    if (others) return this.#choice.against(this.#choice.factsWith(others)) === null
    const { view, driven, learner } = this.options
    const isFew = view().length > 1 && (!driven || view().length <= MAX_GROUP_PEERS)
    return isFew && this.#times.iterationMs !== null && this.#choice.stopped === null && !learner.progress().holding
  }

  protected async prepare(): Promise<StateSummary | null> {
    const { learner, clock, driven, signal } = this.options
    this.#beganAtMs = clock.now()
    if (this.#stateDigest === null || driven) {
      const answer = await learner.inGroup!({ kind: 'stand' })
      this.#stateDigest = answer !== null && 'stateDigest' in answer ? answer.stateDigest : null
      // A newcomer that slept in its first iteration would miss the group's deadline.
      const owedMs = driven || this.#stateDigest === null ? 0 : this.#times.owedMs(clock.now())
      if (owedMs > 0) await clock.sleep(owedMs, signal).catch(() => undefined)
    }
    return this.#stateDigest && { ...this.#stateDigest, aloneMs: Math.min(this.#times.aloneMs, this.iterationMs) }
  }

  protected async iterate(exchange: Exchange): Promise<boolean> {
    const { clock, turns, driven, learner, run } = this.options
    const { cards, isNew, tag } = exchange.plan
    const statedMs = Math.max(this.#times.groupMs ?? 0, ...cards.map(({ share, iterationMs }) => share * iterationMs))
    const setDeadline = (): void => {
      if (run.manifest.algorithm?.sizing) this.#times.resize(learner.progress())
      exchange.deadlineMs = DEADLINE.iterations * this.#times.scale * statedMs + (isNew ? DEADLINE.firstMs : DEADLINE.leastMs)
    }
    setDeadline()
    if (isNew) this.#times.restart()
    if (this.#stateDigest!.digest !== tag.digest) this.#counts.groupCopies++
    if (!(await agreeOnState(this.options, exchange, this.mailbox))) return false
    // The group's state may have larger rollouts than this peer's had.
    if (isNew) setDeadline()
    await mixOutsiders(this.options, exchange, this.takeOutside())
    const made = await learnInGroup(this.options, exchange, PATIENCE.iterations * this.#times.scale * statedMs + PATIENCE.leastMs)
    if (made === null) return false

    const { stateDigest, allReduceMs } = made
    const { collecting, updating, ahead } = stateDigest.worked!
    const waiting = Math.max(0, clock.now() - this.#beganAtMs - collecting - updating)
    this.#stateDigest = stateDigest
    this.#counts.groupIterations++
    this.#counts.groupWaitMs += waiting
    this.#counts.groupAheadMs += ahead
    this.#counts.groupAllReduces += allReduceMs.length
    for (const [i, ms] of allReduceMs.entries()) this.#counts[i === 0 ? 'groupFirstMs' : 'groupLaterMs'] += ms
    turns.moved(stateDigest.movedSquares * this.share)
    if (exchange.isSteady && !driven) {
      this.#times.together({ collecting, updating, waiting }, stateDigest.ownSteps)
      this.#choice.judge(exchange.otherMembers)
    }
    this.report(exchange, () => 0)
    return true
  }
}
