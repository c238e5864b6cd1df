/**
 * The gossip of changes, with which N peers move about as one learner with all their environments would. In each round, usually one iteration:
 *
 *     owed    += weight * (what the learner learned from its part of a rollout)      (divider.ts, average/boost.ts)
 *     sent     = owed, rounded to one or two bits;  owed -= sent                     (traffic.ts)
 *     replica += sent + the changes that arrive                                      (inbox.ts, guard.ts)
 *     publish    sent, and a piece of the replica
 *
 * The learner never waits. It keeps its own change until its next hand-over, at which `sent` takes the place of that change. Peers of
 * earlier releases send no changes; the manifest's strategy exchanges whole snapshots with them.
 */
import { Agreement, tensorOf, weightOf } from '../../../average/boost.ts'
import { arrayMaths } from '../../../engines/wasm/kernels/arrays.ts'
import { pooled } from '../../../envs/wrappers/moments.ts'
import type { PeerId } from '../../../ports/network.ts'
import type { Normaliser } from '../../../ports/replica.ts'
import { turns } from '../../../util/turns.ts'
import { type Change, changeBytes, encodeChange } from '../../../wire/change.ts'
import { changeTopic } from '../../../wire/protocol.ts'
import type { Author } from '../../membership/authors.ts'
import type { TakenSnapshot } from '../../run/snapshots.ts'
import type { Beside } from '../beside.ts'
import type { Gate } from '../gate/gate.ts'
import { MAX_GOSSIP_FRAME_BYTES, MAX_NORMALISER_AUTHORS } from '../limits.ts'
import { type Mixed, tellMixed } from '../mixing.ts'
import type { NewSamples } from '../new-samples.ts'
import type { Scaler } from '../scaler.ts'
import { bounded, convertCritic, lasting, withCritics } from '../statistics.ts'
import { Blocks, pieceOf } from './blocks.ts'
import { Divider, type DividerOptions } from './divider.ts'
import { Inbox, type Round, rootMeanSquare } from './inbox.ts'
import { CROWD, JUMP_TIMES, PAIRWISE_PEERS, ROUNDING, SIZE_WEIGHT } from './limits.ts'
import { Traffic } from './traffic.ts'

interface ChangesOptions extends DividerOptions {
  readonly gate: Gate
  readonly scaler: Scaler
  readonly samples: NewSamples
  readonly beside: () => Beside | null
  readonly isGuest: (id: PeerId) => boolean
}

/** A validated change or whole snapshot of another peer. */
type Arrival = Omit<Mixed, 'distance' | 'moments'> & ({ readonly parameters: Float32Array } | Change)

interface OwnRound extends Round {
  readonly inbox: Inbox
  readonly start: Omit<TakenSnapshot, 'parameters'>
  /** This peer's own updates at the round's start. The version also rises with those of faster peers. */
  readonly updates: number
  /** The senders of this round, also those that were left out. */
  readonly heard: Set<PeerId>
  /** The root mean square of the parameters. */
  readonly magnitude: number
  /** The other peers' pooled statistics, apart from the critic's. */
  readonly statistics: readonly Normaliser[]
}

export class Changes {
  readonly divider: Divider
  readonly counts = { published: 0, undelivered: 0, clipped: 0 }
  readonly #options: ChangesOptions
  readonly #blocks: Blocks
  readonly #agreement: Agreement
  readonly #traffic = new Traffic()
  readonly #owed: Float32Array
  readonly #inTurn = turns()
  #round: OwnRound | null = null
  #nextBlock = 0
  #isHandOverQueued = false

  constructor(options: ChangesOptions) {
    const { learner, network, run, gate, clock } = options
    this.#options = options
    this.divider = new Divider(options, this.#traffic)
    this.#blocks = new Blocks(learner.describe())
    this.#agreement = new Agreement(this.#blocks.tensors)
    this.#owed = new Float32Array(run.parameterCount)
    network.subscribe(changeTopic(run.id), MAX_GOSSIP_FRAME_BYTES, (id, bytes) => {
      const received = gate.receiveChange(id, bytes, this.#blocks)
      if (!received.ok) return received.verdict
      this.take({ ...received.change, author: received.author, bytes: bytes.length, receivedAtMs: clock.now() })
      return 'accept'
    })
  }

  /** Begins the first round, in which the `present` peers count as being averaged, so that no whole rollouts are collected meanwhile. */
  expect(present: readonly PeerId[]): void {
    if (present.length === 0 || (this.#round !== null && this.counts.published > 0)) return
    this.divider.divide(this.#options.scaler.averaged(present))
    this.#inTurn(async () => (this.#round === null ? this.#next() : undefined)).catch(this.#options.onFailure)
  }

  /** Ends a round and begins the next. While the link is congested, the round goes on instead. */
  async next(): Promise<void> {
    if (this.#options.network.isCongested?.()) this.#traffic.congested()
    else await this.#inTurn(() => this.#next())
  }

  /** Call instead of `next` while there is no peer to average with. */
  rest(): Promise<void> {
    this.divider.divide([])
    return this.forget()
  }

  /** Drops the round and what this peer owes. The next round begins from the learner's parameters. */
  forget(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#round !== null) this.#owed.fill(0)
      this.#round = null
    })
  }

  take(arrival: Arrival): void {
    const { learner, authors, clock, run, beside, isGuest } = this.#options
    const { author } = arrival
    const round = this.#round
    if (round === null || beside()?.otherMembers().includes(author.id) || ('parameters' in arrival && sendsChanges(author))) return
    const { inbox } = round
    const sender = inbox.guard.senderOf(author.id, isGuest(author.id))
    const strategy = 'parameters' in arrival ? run.manifest.averaging.strategy : 'broadcast'
    const peers = Math.max(2, strategy === 'pairwise' ? Math.min(round.peers, PAIRWISE_PEERS) : round.peers)
    const isTaken =
      'parameters' in arrival
        ? inbox.takeSnapshot(author.id, sender, arrival, 1 / peers, round)
        : inbox.takeChange(author.id, sender, arrival, round)
    round.heard.add(author.id)
    if (!isTaken) {
      author.normalisers = null
      authors.refuse(author, 'left_out', clock.now())
      return
    }
    const normalisers = this.#options.samples.of(author, arrival.normalisers)
    const given = sender.isGuest ? normalisers.map((each, i) => bounded(each, round.start.ownNormalisers[i]!)) : normalisers
    author.normalisers = lasting(learner.describe(), given)
    tellMixed({ ...arrival, distance: round.magnitude === 0 ? null : sender.piece / round.magnitude }, strategy, this.#options)
    this.#handOver()
  }

  async #next(): Promise<void> {
    const { snapshots, authors, scaler, run, beside, random } = this.#options
    const snapshot = await snapshots.take()
    const { parameters: shared, ...start } = snapshot
    const parameters = shared.slice()
    snapshots.release(snapshot)
    beside()?.addWaiting(parameters)
    const last = this.#round
    const inbox = last?.inbox ?? new Inbox(this.#blocks, parameters, random)
    arrayMaths().axpy(parameters, 1, inbox.pending)
    const others = [...new Set([...(beside()?.otherMembers() ?? []), ...scaler.averaged([...(last?.heard ?? [])])])]
    const heard = authors.normalisers(MAX_NORMALISER_AUTHORS)
    const ofOthers = (index: number): Normaliser[] => heard.map((each) => each[index]!)
    this.#round = {
      inbox,
      start,
      updates: this.#options.learner.progress().updates,
      magnitude: rootMeanSquare(parameters),
      peers: 1 + others.length,
      critic: { parameters: this.#blocks.criticOf(parameters), normalisers: start.normalisers },
      statistics: run.normaliserSizes.map((size, i) => pooled(ofOthers(i), size)),
      heard: new Set(),
      taken: new Map(),
    }
    if (last !== null) await this.#publish(parameters, last, this.#round, others)
  }

  /** What the learner has learned in the round `last`, or null if it has not learned. The replica follows any other move of the learner. */
  #changeOf(parameters: Float32Array, last: OwnRound, { inbox, start, magnitude }: OwnRound): Float32Array | null {
    for (const index of this.#blocks.critic) inbox.replica[index] = parameters[index]!
    const change = parameters.slice()
    const size = Math.sqrt(arrayMaths().difference(change, inbox.replica, 1) / change.length)
    const hasLearned = start.version !== last.start.version && size > ROUNDING * magnitude
    const most = JUMP_TIMES * inbox.size
    if (hasLearned) inbox.size += SIZE_WEIGHT * (Math.min(size, most) - inbox.size)
    if (hasLearned && size <= most) return change
    inbox.replica.set(parameters)
    return null
  }

  /** Adds the weighted `change` to what this peer owes. `learners` peers send changes, and `members` of them have made this same one. */
  #owe(change: Float32Array, learners: number, members: number, share: number, iterations: number): void {
    for (const [i, tensor] of this.#blocks.tensors.entries()) {
      // The noise of a change falls with the root of its steps, so a peer with a smaller part of the rollout weighs that much less.
      const weight = weightOf(learners, this.#agreement.cosines[i]!, iterations) * Math.sqrt(members * Math.min(2, share))
      arrayMaths().axpy(tensorOf(this.#owed, tensor), (learners === members ? 1 : Math.min(1, weight)) / members, tensorOf(change, tensor))
    }
  }

  /** The whole iterations of one learner that make so many updates. A training loop's round counts as one. */
  #iterationsIn(updates: number): number {
    const { learner } = this.#options
    return updates / ((learner.progress().iteration ?? learner.describe().group)?.updates ?? updates) || 1
  }

  async #publish(parameters: Float32Array, last: OwnRound, round: OwnRound, others: readonly PeerId[]): Promise<void> {
    const { network, run, authors, incarnation, driven, beside } = this.#options
    const { inbox, start, peers } = round
    const maths = arrayMaths()
    const blocks = this.#blocks
    const mates = beside()?.otherMembers() ?? []
    const outsiders = others.filter((id) => !mates.includes(id) && addsChanges(authors.get(id))).length
    const members = 1 + mates.length
    const part = peers / this.divider.divide(others)
    const change = this.#changeOf(parameters, last, round)
    if (change !== null && inbox.latest !== null) this.#agreement.observe(change, blocks.add(new Float32Array(change.length), inbox.latest))
    inbox.latest = null

    const normalisers = start.ownNormalisers
    const otherBytes = changeBytes(0, blocks.critic.length, normalisers)
    const whole = { blocks: change === null ? 0 : blocks.count, pieceValues: inbox.pieceValues(peers), otherBytes }
    const ms = driven ? Number.POSITIVE_INFINITY : Math.max(1, start.takenAtMs - last.start.takenAtMs)
    const { bits, share } = this.#traffic.plan(whole, Math.max(1, others.length), ms)
    const form = { bits, first: this.#nextBlock, count: Math.floor(share * whole.blocks) || Math.min(1, whole.blocks) }
    // The learner keeps its change to the other blocks until their turn. It would otherwise learn the same again, and send it several times.
    const due = change && (outsiders === 0 ? change : blocks.within(change, form))
    if (due !== null) this.#owe(due, members + outsiders, members, part, this.#iterationsIn(round.updates - last.updates) / share)
    const rounded = blocks.round(this.#owed, form)
    this.#nextBlock = (rounded.first + rounded.count) % blocks.count
    const sent = blocks.add(new Float32Array(parameters.length), rounded)
    maths.axpy(this.#owed, -1, sent)
    if (due === null || outsiders === 0) inbox.replica.set(parameters)
    else {
      // A group adds the mean of its members' steps, so each member's step holds its own message once for every member.
      for (const sum of [inbox.replica, inbox.pending]) maths.axpy(sum, members, sent)
      maths.axpy(inbox.pending, -1, due)
      this.#handOver()
    }
    inbox.guard.bound(inbox.guard.own, rounded)
    inbox.guard.next(change && sent, others)
    this.counts.clipped += inbox.clipped
    inbox.clipped = 0

    const sequence = ++this.counts.published
    const piece = pieceOf(inbox.replica, network.id, sequence, Math.floor(share * whole.pieceValues))
    // A message carries only this peer's own statistics, from which its receivers take the critic's units.
    const critic = round.critic.parameters.slice()
    convertCritic(blocks.criticModel, { ...round.critic, parameters: critic }, normalisers)
    const bytes = encodeChange({ ...rounded, incarnation, sequence, version: start.version, piece, critic, normalisers })
    if ((await network.publish(changeTopic(run.id), bytes)) === 0) this.counts.undelivered++
  }

  /** Gives the learner what is pending. While the learner has no room for a step, further messages add to that one step. */
  #handOver(): void {
    if (this.#isHandOverQueued) return
    this.#isHandOverQueued = true
    const { learner, beside, isGuest, onFailure } = this.#options
    this.#inTurn(async () => {
      this.#isHandOverQueued = false
      if (this.#round === null) return
      const { inbox, start, statistics, taken } = this.#round
      const delta = inbox.pending.slice()
      inbox.pending.fill(0)
      // The members of a group agree on their statistics in every iteration, and take none from outside.
      if (beside()?.absorb(delta)) return
      const senders = [...taken].slice(0, CROWD).map(([id, normalisers]) => ({ normalisers, isGuest: isGuest(id) }))
      if (statistics.length > 0 && senders.length > 0)
        learner.mergeNormalisers([withCritics(learner.describe(), statistics, start.ownNormalisers, senders)]).catch(onFailure)
      await learner.mix(delta)
    }).catch(onFailure)
  }
}

/** Whether a peer has sent a change since it last started. */
export function sendsChanges(author: Author | undefined): boolean {
  return (author?.change?.incarnation ?? -1) >= (author?.frame?.incarnation ?? 0)
}

export function sendsOnlySnapshots(author: Author): boolean {
  return author.frame !== null && !sendsChanges(author)
}

/** A peer that has not been heard yet is expected to add changes. */
function addsChanges(author: Author | undefined): boolean {
  return author === undefined || !(author.beacon?.holding || sendsOnlySnapshots(author))
}
