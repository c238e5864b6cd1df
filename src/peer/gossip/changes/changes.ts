/**
 * The "gossip of changes": the averaging rule in which each peer publishes its quantised parameter delta (its "change") once per round, and
 * adds the other peers' changes to its parameters. N peers then learn roughly like one learner with all their environments.
 * average/changes.ts has the equations. One change takes this path:
 *
 * 1. `#next` ends the sender's round, when rounds.ts says so, and `#publish` weights, rounds and encodes the change (outbox.ts).
 * 2. At every other peer, `#receive` has the message validated (gate/gate.ts).
 * 3. `#add` bounds the change (guard.ts) and adds it to the replica (inbox.ts).
 * 4. `#handOver` passes the sum of the added changes to the learner.
 *
 * The learner never waits for the network. It collects with its own raw change, until `#handOver` replaces that with the weighted and
 * quantised change that was published. `beside()` is the synchronous group with which this peer averages gradients, if it has one. A
 * "guest" is an untrusted peer.
 */

import { pay } from '../../../average/changes.ts'
import { arrayMaths } from '../../../engines/wasm/kernels/arrays.ts'
import type { PeerId, Verdict } from '../../../ports/network.ts'
import type { Normaliser } from '../../../ports/replica.ts'
import { turns } from '../../../util/turns.ts'
import type { Change } from '../../../wire/change.ts'
import { changeTopic } from '../../../wire/protocol.ts'
import type { RemotePeer } from '../../membership/remote-peers.ts'
import type { TakenSnapshot } from '../../run/snapshots.ts'
import type { Gate } from '../gate/gate.ts'
import { MAX_GOSSIP_FRAME_BYTES } from '../limits.ts'
import { type Rule, type RuleContext, recentSenders, tellMixed } from '../rule.ts'
import { bounded, clampedTo, faded, lasting, withCritics } from '../statistics.ts'
import { Blocks } from './blocks.ts'
import { Divider, leastMessagesMs } from './divider.ts'
import { ExclusionWarnings } from './exclusion-warnings.ts'
import { Forwarding } from './forwarding.ts'
import type { Sender } from './guard.ts'
import { Inbox } from './inbox.ts'
import { CROWD } from './limits.ts'
import { type Company, Outbox } from './outbox.ts'
import { beginRound, type OwnRound } from './own-round.ts'

export class Changes implements Rule {
  readonly counts = { published: 0, undelivered: 0, clipped: 0 }
  readonly #context: RuleContext
  readonly #gate: Gate
  readonly #blocks: Blocks
  readonly #outbox: Outbox
  readonly #divider: Divider
  readonly #forwarding: Forwarding
  /** Records the given senders, and returns all that were heard in the last few rounds. */
  readonly #recent: ReturnType<typeof recentSenders>
  /** Runs asynchronous work one piece at a time. */
  readonly #inTurn = turns()
  readonly #warnings: ExclusionWarnings
  /** The normaliser statistics of the messages that were accepted since the last hand-over. A round may end before the next one. */
  readonly #unhanded = new Map<PeerId, readonly Normaliser[]>()
  /** The senders whose latest message had no change, and arrived while this peer was training. */
  readonly #idle = new WeakSet<RemotePeer>()
  /** The delta of the hand-over that is under way. */
  readonly #delta: Float32Array
  #round: OwnRound | null = null
  #isHandOverQueued = false

  constructor(context: RuleContext, gate: Gate) {
    const { learner, network, run, onFailure } = context
    this.#context = context
    this.#gate = gate
    this.#blocks = new Blocks(learner.describe())
    this.#delta = new Float32Array(run.parameterCount)
    this.#outbox = new Outbox(context, this.#blocks)
    this.#divider = new Divider(context, this.#outbox.traffic)
    this.#forwarding = new Forwarding(context)
    this.#warnings = new ExclusionWarnings(context)
    this.#recent = recentSenders(context)
    // A checkpoint or the rule `snapshots` may have scaled the rollout and the learning rate. This rule divides the rollout instead.
    Promise.all([learner.setShrink(1), learner.setRateFactor(1)]).catch(onFailure)
    // No change has arrived yet, so the rollout is divided among the connected peers. A full first rollout on every peer would spend much
    // of a small step budget on one update. A simulation that starts all rounds itself relies on `expect` instead.
    if (!context.isLockStep) this.#divider.divide(network.peers().map(({ id }) => id))
    network.subscribe(changeTopic(run.id), MAX_GOSSIP_FRAME_BYTES, (id, bytes) => this.#receive(id, bytes))
  }

  pace(): ReturnType<Rule['pace']> {
    return { updates: 1, leastMs: this.#divider.roundMs }
  }

  /**
   * Starts the first round, and divides the rollout with the `present` peers before their first changes arrive. Otherwise this peer would
   * collect full-size rollouts until then.
   */
  expect(present: readonly PeerId[]): void {
    if (present.length === 0 || (this.#round !== null && this.counts.published > 0)) return
    this.#divider.divide(this.#recent(present))
    this.#inTurn(async () => (this.#round === null ? this.#next() : undefined)).catch(this.#context.onFailure)
  }

  /** Ends the current round and starts the next. If the link is congested, the send rate is lowered and the round continues instead. */
  async round(): Promise<void> {
    if (this.#context.network.isCongested?.()) this.#outbox.traffic.congested()
    else await this.#inTurn(() => this.#next())
  }

  /** Discards the current round and the unsent part of this peer's changes. The next round starts from the learner's parameters. */
  skip(reason: Parameters<Rule['skip']>[0]): Promise<void> {
    if (reason !== 'behind') this.#divider.divide([])
    return this.#inTurn(async () => {
      if (this.#round !== null) this.#outbox.owed.fill(0)
      this.#round = null
      this.#unhanded.clear()
    })
  }

  /** Begins a round, and publishes the change of the round that this ends. */
  async #next(): Promise<void> {
    const { beside, random } = this.#context
    const snapshot = this.#copyOf(await this.#context.snapshots.take())
    const { parameters } = snapshot
    const last = this.#round
    const inbox = last?.inbox ?? new Inbox(this.#blocks, parameters, random)
    // The snapshot lacks the received changes that have not been handed over yet.
    arrayMaths().axpy(parameters, 1, inbox.pending)
    const others = [...new Set([...(beside()?.otherMembers() ?? []), ...this.#recent([...(last?.heard ?? [])])])]
    if (last !== null) this.#boundSilent(last)
    this.#round = beginRound(this.#context, this.#blocks, inbox, snapshot, others)
    if (last !== null) await this.#publish(parameters, last, this.#round, others)
  }

  /** A copy of the learner's snapshot that may be changed. It includes the deltas that this peer's group is about to add. */
  #copyOf(snapshot: TakenSnapshot): TakenSnapshot {
    const { snapshots, beside } = this.#context
    const copy = { ...snapshot, parameters: snapshot.parameters.slice() }
    snapshots.release(snapshot)
    beside()?.addWaiting(copy.parameters)
    return copy
  }

  /** Bounds the statistics of silent guests again, because an input that was constant when they spoke may have begun to vary. */
  #boundSilent({ heard, usual }: OwnRound): void {
    const { remotes, isGuest } = this.#context
    for (const remote of remotes.values())
      if (!heard.has(remote.id) && isGuest(remote.id))
        remote.normalisers &&= remote.normalisers.map((each, i) => clampedTo(each, usual[i]!))
  }

  async #publish(parameters: Float32Array, last: OwnRound, round: OwnRound, others: readonly PeerId[]): Promise<void> {
    const { network, run, learned } = this.#context
    const [outbox, inbox] = [this.#outbox, round.inbox]
    const company = this.#companyOf(others.filter((id) => !inbox.guard.isShutOut(id)))
    const hasUpdated = round.start.version !== last.start.version
    const change = inbox.learned(parameters, round.magnitude, hasUpdated)
    if (change !== null) learned.roundSteps = Math.max(0, round.steps - last.steps)
    outbox.traffic.forwardedBytesPerMs = this.#forwarding.narrowest.bytesPerMs
    const plan = outbox.plan(change !== null, last, round)
    if (outbox.traffic.isCutByForwarder) this.#forwarding.limited()
    // `owe` adds the weighted change to the buffer `owed`. `pay` takes out what quantisation can express, and the rest waits there.
    const due = change && outbox.owe(change, round.updates - last.updates, plan, company)
    const { rounded, sent } = pay(outbox.owed, this.#blocks, plan)
    if (due !== null && company.outsiders > 0) {
      inbox.takeOwn(due, sent, company.members)
      this.#handOver()
    } else inbox.replica.set(parameters)
    this.counts.clipped += inbox.endRound(rounded, change && sent, others, company.members)
    this.#warnings.published(inbox.guard, change !== null)
    const bytes = outbox.encode(rounded, ++this.counts.published, plan, round)
    if ((await network.publish(changeTopic(run.id), bytes)) === 0) this.counts.undelivered++
  }

  /**
   * Counts the peers that contribute changes, and divides the next rollout with the `others`. A peer about which nothing is known yet is
   * assumed to contribute.
   */
  #companyOf(others: readonly PeerId[]): Company {
    const { remotes, beside } = this.#context
    const members = beside()?.otherMembers() ?? []
    const outside = others.filter((id) => !members.includes(id)).map((id) => remotes.get(id))
    // A paused (`holding`) peer contributes no changes. A heartbeat may be many rounds old, so the peer's messages must confirm the pause.
    // Otherwise peers that resume together would each give their changes the full weight.
    const isPaused = (remote: RemotePeer): boolean => remote.heartbeat?.holding === true && this.#idle.has(remote)
    const outsiders = outside.filter((remote) => !remote || !isPaused(remote)).length
    return { members: 1 + members.length, outsiders, part: (1 + others.length) / this.#divider.divide(others) }
  }

  /** Handles a gossiped change. The gate rejects a message that is malformed, repeated, very late or over its sender's quota. */
  #receive(id: PeerId, bytes: Uint8Array): Verdict {
    const { learner, beside } = this.#context
    const received = this.#gate.receiveChange(id, bytes, this.#blocks)
    if (!received.ok) return received.verdict
    const { remote, change } = received
    if (change.count === 0 && !learner.progress().holding) this.#idle.add(remote)
    else this.#idle.delete(remote)
    // The other members of this peer's group have made the same change as this peer.
    if (this.#round !== null && !beside()?.otherMembers().includes(id)) this.#add(remote, change, bytes.length, this.#round)
    return 'accept'
  }

  /** Adds a valid change to the inbox, unless the guard excludes its sender. `bytes` is the size of the message. */
  #add(remote: RemotePeer, change: Change, bytes: number, round: OwnRound): void {
    const { remotes, learned, clock } = this.#context
    const receivedAtMs = clock.now()
    const sender = this.#observe(remote, change, round)
    const isTaken = round.inbox.takeChange(remote.id, sender, change, round)
    if (isTaken && change.count > 0) learned.add(this.#stepsBehind(remote))
    this.#warnings.heard(remote, sender)
    if (!isTaken) {
      remote.normalisers &&= faded(remote.normalisers)
      remotes.refuse(remote, 'left_out', clock.now())
      return
    }
    this.#keepStatistics(remote, sender, change.normalisers, round)
    const distance = round.magnitude === 0 ? null : sender.piece / round.magnitude
    tellMixed({ author: remote, version: change.version, distance, bytes, receivedAtMs }, 'broadcast', this.#context)
    this.#handOver()
  }

  /** Returns the guard's record of the sender, after noting the message's arrival and a guest's rewards there. */
  #observe(remote: RemotePeer, change: Change, round: OwnRound): Sender {
    const { learner, clock, isGuest, run, isLockStep } = this.#context
    const { guard, size } = round.inbox
    const sender = guard.senderOf(remote.id, isGuest(remote.id), remote.id === run.source)
    round.heard.add(remote.id)
    // In lock step, rounds take no time.
    if (!isLockStep) sender.arrive(clock.now(), leastMessagesMs(Math.max(1, round.peers - 1), run.parameterCount))
    // A paused peer's message has no blocks.
    if (sender.isGuest && change.count > 0) {
      sender.rewards.count(learner.progress(), this.#stepsBehind(remote))
      sender.rewards.observe(learner.describe(), change.normalisers, round.start.ownNormalisers, guard.hasSamePolicy(sender, size))
    }
    return sender
  }

  /** The number of environment steps that produced a sender's change. An untrusted sender's claim is capped at this peer's own number. */
  #stepsBehind({ id, heartbeat }: RemotePeer): number {
    const { learned, isGuest } = this.#context
    const claimed = heartbeat?.roundSteps || learned.roundSteps
    return isGuest(id) ? Math.min(claimed, learned.roundSteps) : claimed
  }

  /** Keeps the normaliser statistics of an accepted message for the next hand-over, and for later rounds. */
  #keepStatistics(remote: RemotePeer, sender: Sender, reported: readonly Normaliser[], round: OwnRound): void {
    const { learner, samples } = this.#context
    if (this.#unhanded.size < CROWD) this.#unhanded.set(remote.id, reported)
    // `samples.of` subtracts the samples that this peer's statistics already include.
    const normalisers = samples.of(remote, reported)
    const given = sender.isGuest ? normalisers.map((each, i) => bounded(each, round.usual[i]!, remote.normalisers?.[i])) : normalisers
    // `lasting` drops the statistics that scale the critic, which must be merged in this round only.
    remote.normalisers = lasting(learner.describe(), given)
  }

  /**
   * Passes the inbox's pending delta to the learner. Messages that arrive while the learner cannot accept another delta are summed into a
   * single one.
   */
  #handOver(): void {
    if (this.#isHandOverQueued) return
    this.#isHandOverQueued = true
    const { learner, beside, isGuest, onFailure } = this.#context
    this.#inTurn(async () => {
      this.#isHandOverQueued = false
      if (this.#round === null) return
      const { inbox, start, statistics, handed } = this.#round
      for (const [id, normalisers] of this.#unhanded) if (handed.size < CROWD || handed.has(id)) handed.set(id, normalisers)
      this.#unhanded.clear()
      const delta = this.#delta
      delta.set(inbox.pending)
      inbox.pending.fill(0)
      // The members of a group synchronise their normalisers in every iteration, so outside statistics are not merged into them.
      if (beside()?.absorb(delta)) return
      const senders = [...handed].map(([id, normalisers]) => ({ normalisers, isGuest: isGuest(id) }))
      if (statistics.length > 0 && senders.length > 0)
        learner.mergeNormalisers([withCritics(learner.describe(), statistics, start.ownNormalisers, senders)]).catch(onFailure)
      await learner.mix(delta)
    }).catch(onFailure)
  }
}
