/**
 * Sends and buffers the messages of a group of peers that train in step (group.ts), over long-lived streams. It accepts messages only from
 * mutually trusted peers, and every wait has a deadline. In the messages, `knock` is a join request.
 *
 * In `trusted.may`, 'give' asks whether the other peer may send to this one, and 'get' whether it may receive from this one.
 */
import type { Channel, PeerId } from '../../ports/network.ts'
import { within } from '../../util/deadline.ts'
import {
  decodeMessage,
  encodeMessage,
  type Header,
  MAX_GROUP_PEERS,
  MAX_HEADER_BYTES,
  type MemberStatus,
  type Message,
} from '../../wire/group/messages.ts'
import { normaliserBytes } from '../../wire/normaliser.ts'
import { groupProtocol } from '../../wire/protocol.ts'
import type { PeerContext } from '../membership/context.ts'
import { KEPT_MESSAGES, STATE_BYTES_PER_PARAMETER, SUMS_BYTES } from './limits.ts'

export type MailboxOptions = Pick<PeerContext, 'network' | 'clock' | 'run' | 'trusted' | 'signal' | 'refuse'>

/** The messages received from one peer that have not been consumed yet. */
interface Box {
  readonly messages: Message[]
  /** When the sender last reported that it is waiting for a third peer. */
  waitingAtMs: number
  /** True if no more messages are expected, because the sender disconnected or sent a malformed one. */
  isBroken: boolean
}

export class Mailbox {
  /** The pending join requests, with each requester's status. */
  readonly joinRequests = new Map<PeerId, MemberStatus>()
  /** The number of messages and contributions that were rejected. */
  refused = 0
  readonly #options: MailboxOptions
  readonly #boxes = new Map<PeerId, Box>()
  /** For each peer, the serial number of the `probe` message whose `echo` is awaited. */
  readonly #echoes = new Map<PeerId, number>()
  readonly #waiters = new Set<() => void>()
  #channel: Channel | null = null

  constructor(options: MailboxOptions) {
    this.#options = options
  }

  /** Starts receiving messages. The connections to peers for which `isMember` is true, and to peers that ask to join, are never pruned. */
  open(isMember: (peer: PeerId) => boolean): void {
    const { network, run, trusted, signal } = this.#options
    this.#channel = network.channel!(groupProtocol(run.id), {
      // Room for a header, the statistics that members add up (SUMS_BYTES), the normalisers, and the weights with their optimiser state.
      maxBytes: MAX_HEADER_BYTES + SUMS_BYTES + normaliserBytes(run.normaliserSizes) + STATE_BYTES_PER_PARAMETER * run.parameterCount,
      admits: (peer) => trusted.may(peer, 'give', 'group'),
      needs: (peer) => isMember(peer) || this.joinRequests.has(peer),
      onMessage: (peer, bytes) => this.#receive(peer, bytes),
    })
    const release = network.onPeer(({ id, state }) => state === 'disconnected' && this.#broke(id))
    signal.addEventListener('abort', () => [release(), this.wake()], { once: true })
  }

  send(peers: readonly PeerId[], message: Header | Uint8Array): void {
    const bytes = message instanceof Uint8Array ? message : encodeMessage(message).bytes
    for (const peer of peers) if (this.#options.trusted.may(peer, 'get', 'group')) this.#channel!.send(peer, bytes)
  }

  of(peer: PeerId): Box {
    const box = this.#boxes.get(peer) ?? { messages: [], waitingAtMs: Number.NEGATIVE_INFINITY, isBroken: false }
    this.#boxes.set(peer, box)
    return box
  }

  /** Removes and returns the first message from `peer` that satisfies `is`. Earlier messages are obsolete, and are discarded. */
  take<Wanted extends Message>(peer: PeerId, is: (message: Message) => message is Wanted): Wanted | undefined {
    const { messages } = this.of(peer)
    return messages.splice(0, messages.findIndex(is) + 1).at(-1) as Wanted | undefined
  }

  /** Discards the buffered messages of all peers except `peers`. */
  keep(peers: readonly PeerId[]): void {
    for (const id of this.#boxes.keys()) if (!peers.includes(id)) this.#boxes.delete(id)
  }

  /** Waits up to `ms` for `isDone` to return true, checking after each message. Returns whether it did. */
  async until(isDone: () => boolean, ms: number): Promise<boolean> {
    const { clock, signal } = this.#options
    let done = isDone()
    if (done || signal.aborted) return done
    const { promise, resolve } = Promise.withResolvers<void>()
    const waiter = () => {
      done ||= isDone()
      if (done || signal.aborted) resolve()
    }
    this.#waiters.add(waiter)
    await within(clock, ms, promise)
    this.#waiters.delete(waiter)
    return done
  }

  /** Makes every pending `until` check its condition again. */
  wake(): void {
    for (const waiter of this.#waiters) waiter()
  }

  /** The milliseconds for sending `bytes` to `peer` and getting an empty reply. Infinity if that takes longer than `timeoutMs`. */
  async roundTrip(peer: PeerId, serial: number, bytes: number, timeoutMs: number): Promise<number> {
    const sentAtMs = this.#options.clock.now()
    this.#echoes.set(peer, serial)
    this.send([peer], encodeMessage({ kind: 'probe', serial }, bytes).bytes)
    const isBack = await this.until(() => !this.#echoes.has(peer), timeoutMs)
    this.#echoes.delete(peer)
    return isBack ? this.#options.clock.now() - sentAtMs : Number.POSITIVE_INFINITY
  }

  #receive(peer: PeerId, bytes: Uint8Array): void {
    const message = decodeMessage(bytes)
    if (message === null || ('status' in message && (message.status?.id ?? peer) !== peer)) {
      this.refused++
      this.#options.refuse(peer, 'malformed')
      this.#broke(peer)
    } else if (message.kind === 'probe') this.send([peer], { kind: 'echo', serial: message.serial })
    else if (message.kind === 'echo') {
      if (this.#echoes.get(peer) === message.serial) this.#echoes.delete(peer)
    } else if (message.kind === 'knock') this.#takeJoinRequest(peer, message.status)
    else if (this.#boxes.has(peer) || this.#boxes.size < 2 * MAX_GROUP_PEERS) {
      const box = this.of(peer)
      if (message.kind === 'waiting') box.waitingAtMs = this.#options.clock.now()
      else if (box.messages.push(message) > KEPT_MESSAGES) box.messages.shift()
    }
    this.wake()
  }

  #takeJoinRequest(peer: PeerId, status: MemberStatus | null): void {
    // A request without a status withdraws the earlier one.
    if (status === null) this.joinRequests.delete(peer)
    else this.joinRequests.set(peer, status)
  }

  #broke(peer: PeerId): void {
    this.joinRequests.delete(peer)
    if (this.#boxes.has(peer)) this.of(peer).isBroken = true
    this.wake()
  }
}
