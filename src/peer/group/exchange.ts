/**
 * The all-reduces of one iteration of a group of peers that average gradients (group.ts). A small contribution (`Part`) is sent to every
 * member. For a large one, each member sums one range and sends the result to all (reduce-scatter, then all-gather). Contributions are
 * added in the order of peer ids, so all members get bit-identical results.
 *
 * A member is dropped for the rest of the iteration if it misses a deadline, disconnects, or continues without this peer. A malformed or
 * non-finite contribution is left out, even if it is this peer's own.
 *
 * A contribution has `values`, such as a gradient, and `sums`, which are statistics to add up. With `inHalves`, the values travel as
 * float16.
 */

import { allReduceOf, type Link } from '../../cooperation/group-time.ts'
import { sumOf } from '../../learn/algorithms/reducing.ts'
import type { Clock } from '../../ports/clock.ts'
import type { GroupState, Part } from '../../ports/group.ts'
import type { PeerId } from '../../ports/network.ts'
import { giveBack } from '../../util/memory.ts'
import { decodeMessage, type Message, type Plan, sameTag, type Tag } from '../../wire/group/messages.ts'
import { DEADLINE } from './limits.ts'
import type { Mailbox } from './mailbox.ts'
import { decodePayload, encodePayload, ifFinite } from './payload.ts'

interface ExchangeOptions {
  readonly self: PeerId
  readonly clock: Clock
  readonly mailbox: Mailbox
  readonly plan: Plan
  /** The tag (the identifier in an iteration's messages) of this peer's previous iteration in the same group, or null if there was none. */
  readonly before: Tag | null
}

const NO_SUMS = new Float64Array(0)

export class Exchange {
  readonly plan: Plan
  /** The other members that have not been dropped. */
  otherMembers: readonly PeerId[]
  /** The bytes that each other member has sent in this iteration. */
  readonly bytes = new Map<PeerId, number>()
  /** How long this peer waits for a member's next message. */
  deadlineMs = DEADLINE.leastMs
  readonly #options: ExchangeOptions
  readonly #members: readonly PeerId[]
  /** The worst latency and bandwidth that any member has measured. */
  readonly link: Link
  /** The sequence number of this peer's next contribution, which messages carry as `exchange`. */
  #number = 0

  constructor(options: ExchangeOptions) {
    this.#options = options
    this.plan = options.plan
    this.#members = options.plan.statuses.map(({ id }) => id)
    this.otherMembers = this.#members.filter((id) => id !== options.self)
    const worst = (of: keyof Link) => Math.max(...options.plan.statuses.map(({ link }) => link?.[of] ?? 0))
    this.link = { latencyMs: worst('latencyMs'), msPerByte: worst('msPerByte') }
    for (const id of this.otherMembers) options.mailbox.of(id)
  }

  /** The members that have been dropped. */
  get lost(): PeerId[] {
    return this.#members.filter((id) => id !== this.#options.self && !this.otherMembers.includes(id))
  }

  /** Whether the members are still those of the previous iteration. */
  get isSteady(): boolean {
    return !this.plan.isNew && this.lost.length === 0
  }

  /** Resolves with true if most other members wait `ms` for this peer's next contribution, and with false if it is sent before that. */
  async isAwaited(ms: number): Promise<boolean> {
    const [{ mailbox }, number] = [this.#options, this.#number]
    const isSent = () => this.#number !== number
    const isNext = (message: Message) => message.kind === 'part' && message.exchange === number && sameTag(message.tag, this.plan.tag)
    const mostWait = () => 2 * this.otherMembers.filter((id) => mailbox.of(id).messages.some(isNext)).length > this.otherMembers.length
    if (!(await mailbox.until(() => isSent() || mostWait(), this.deadlineMs))) return false
    await mailbox.until(isSent, ms)
    return !isSent()
  }

  /** The all-reduce: combines `own` with the contributions of all members that arrive in time. */
  async total(own: Part): Promise<Part> {
    const { inHalves, isScattered } = allReduceOf(this.#members.length, own.values.length, this.link)
    if (isScattered) return this.#scattered(own, inHalves)
    const same = () => own
    const parts = [...(await this.#swap(same, same, inHalves)).parts.values()]
    const total = sumOf(parts, own)
    for (const { values } of parts) if (values !== own.values) giveBack(values)
    return total
  }

  async #scattered(own: Part, inHalves: boolean): Promise<Part> {
    const size = Math.ceil(own.values.length / this.#members.length)
    const range = (id: PeerId, values = own.values) => values.subarray(size * this.#members.indexOf(id)).subarray(0, size)
    const mine = { ...own, values: range(this.#options.self) }
    const { parts, refused } = await this.#swap(
      (id) => ({ ...own, values: range(id) }),
      () => mine,
      inHalves,
    )
    const gather = async () => {
      const sum = sumOf([...parts.values()], mine)
      const sent = { ...sum, sums: NO_SUMS }
      return {
        sum,
        ...(await this.#swap(
          () => sent,
          (id) => ({ sums: NO_SUMS, values: range(id) }),
          inHalves,
          refused,
        )),
      }
    }
    let gathered = await gather()
    // An invalid value is seen only by the member that sums its range, but the sender's whole contribution must be left out. So all members
    // sum and gather again without that contribution.
    if (gathered.named !== 0) {
      for (const [rank, id] of this.#members.entries())
        if (gathered.named & (1 << rank) && parts.delete(id)) this.#options.mailbox.refused++
      gathered = await gather()
    }
    // A dropped member sends no sum for its range, so this peer's own values are used there.
    const values = own.values.slice()
    for (const [id, part] of gathered.parts) range(id, values).set(part.values)
    return { ...gathered.sum, values }
  }

  /**
   * Sends each member its contribution, and returns all contributions in rank order. `like` gives the expected size of each. The result's
   * `refused` has a bit for each rank whose contribution was invalid, and `named` for each that any member reported as refused.
   */
  async #swap(partFor: (id: PeerId) => Part, like: (id: PeerId) => GroupState, inHalves: boolean, refusedBefore = 0) {
    const { self, mailbox } = this.#options
    const head = { kind: 'part', tag: this.plan.tag, exchange: this.#number++, refused: refusedBefore } as const
    const encoded = new Map<Part, Uint8Array>()
    const encode = (part: Part) => {
      if (!encoded.has(part)) encoded.set(part, encodePayload({ ...head, weight: part.weight }, part, inHalves))
      return encoded.get(part)!
    }
    for (const id of this.otherMembers) mailbox.send([id], encode(partFor(id)))
    const messages = await this.gather('part', this.otherMembers, ({ exchange }) => exchange === head.exchange)
    const own = partFor(self)
    // In float16, our own contribution must be rounded exactly as the other members receive it.
    if (inHalves) messages.set(self, decodeMessage(encode(own)) as Message<'part'>)
    const parts = new Map<PeerId, Part>()
    let [refused, named] = [0, refusedBefore]
    for (const [rank, id] of this.#members.entries()) {
      const message = messages.get(id)
      if (message === undefined && id !== self) continue
      const numbers = message ? decodePayload(message, like(id).sums.length, like(id).values.length) : ifFinite(own)
      if (numbers === null) {
        refused |= 1 << rank
        mailbox.refused++
      } else parts.set(id, { ...numbers, weight: (message ?? own).weight })
      named |= message?.refused ?? 0
      this.bytes.set(id, (this.bytes.get(id) ?? 0) + (message?.body.length ?? 0))
    }
    return { parts, refused, named }
  }

  /** Waits for this iteration's next message of this kind from each of `peers`. A peer that sends none in time is dropped. */
  async gather<Of extends 'part' | 'state' | 'roll'>(
    kind: Of,
    peers = this.otherMembers,
    is = (_: Message<Of>) => true,
  ): Promise<Map<PeerId, Message<Of>>> {
    const { mailbox, clock } = this.#options
    const beganAtMs = clock.now()
    const found = new Map<PeerId, Message<Of>>()
    const isWanted = (message: Message): message is Message<Of> =>
      message.kind === kind && 'tag' in message && sameTag(message.tag, this.plan.tag) && is(message as Message<Of>)
    let missing = peers
    const isDone = () => {
      missing = missing.filter((id) => {
        const message = mailbox.take(id, isWanted)
        if (message !== undefined) found.set(id, message)
        return message === undefined && !this.#hasParted(id)
      })
      return missing.length === 0
    }
    // Send `waiting` every half deadline, so that members waiting for us do not drop us for a third peer's delay. A peer that sent
    // `waiting` gets a second deadline.
    for (let halves = 1; halves <= 4 && !(await mailbox.until(isDone, this.deadlineMs / 2)); halves++) {
      mailbox.send(this.otherMembers, { kind: 'waiting' })
      if (halves === 2) missing = missing.filter((id) => mailbox.of(id).waitingAtMs > beganAtMs)
    }
    this.drop(peers.filter((id) => !found.has(id)))
    return found
  }

  drop(peers = this.otherMembers): void {
    if (peers.length === 0) return
    this.#options.mailbox.send(peers, { kind: 'parted', tag: this.plan.tag })
    this.otherMembers = this.otherMembers.filter((id) => !peers.includes(id))
  }

  /**
   * Whether `peer` will send nothing more for this iteration: it disconnected, dropped us, follows a different plan, or has already
   * finished the iteration.
   */
  #hasParted(peer: PeerId): boolean {
    const { mailbox, before, plan } = this.#options
    const { isBroken, messages } = mailbox.of(peer)
    // `parted` says that the sender continues without this peer. `roll` carries the sender's status for the next iteration.
    const saysSo = (message: Message) => {
      if (!('tag' in message)) return false
      if (sameTag(message.tag, plan.tag)) return message.kind === 'parted' || message.kind === 'roll'
      return before !== null && (message.kind === 'parted' ? sameTag(message.tag, before) : message.tag.iteration === plan.tag.iteration)
    }
    return isBroken || messages.some(saysSo)
  }
}
