/**
 * Tracks, from gossip, which trusted peers can be in a group that trains in step (group.ts), how fast they are, and which groups they form.
 * It also measures the links to them.
 *
 * `view()` lists the live peers, including this one. `trusted.may(id, 'give', kind)` asks whether that peer may send such data to this one.
 */
import type { Link } from '../../cooperation/group-time.ts'
import type { PeerId, Verdict } from '../../ports/network.ts'
import { decodeMessage, encodeMessage, type Message } from '../../wire/group/messages.ts'
import { groupTopic } from '../../wire/protocol.ts'
import { reachPeer } from '../membership/reach-peer.ts'
import type { CooperationContext } from '../way.ts'
import { MAX_PRESENCE_BYTES, PRESENCE, PROBE } from './limits.ts'
import type { Mailbox } from './mailbox.ts'
import { type Prospect, prospectOf } from './prospect.ts'

export class Presence {
  /** The better result of the last two link probes, which go to different peers if there are several. Null before the first probe. */
  link: Link | null = null
  readonly #options: CooperationContext
  readonly #mailbox: Mailbox
  /** The name of this peer's compute engine. Only peers with the same one make bit-identical updates, and can share a group. */
  readonly #engine: string
  readonly #topic: string
  readonly #heard = new Map<PeerId, Message<'presence'> & { readonly atMs: number }>()
  #said = { members: '', atMs: Number.NEGATIVE_INFINITY }
  #probed: Link | null = null
  #isProbing = false
  #probes = 0
  #serial = 0
  #probeAtMs = Number.NEGATIVE_INFINITY
  #probeAgainMs = PROBE.againMs.first

  constructor(options: CooperationContext, mailbox: Mailbox, engine: string) {
    this.#options = options
    this.#mailbox = mailbox
    this.#engine = engine
    this.#topic = groupTopic(options.run.id)
    if (options.isLockStep) this.link = { latencyMs: 0, msPerByte: 0 }
  }

  listen(): void {
    this.#options.network.subscribe(this.#topic, MAX_PRESENCE_BYTES, (publisher, bytes) => this.#receive(publisher, bytes))
  }

  /**
   * Publishes this peer's presence if it has changed or a repeat is due. `members` lists its group, or only itself; an empty list means
   * that it does not take part.
   */
  say(members: PeerId[], iterationMs: number): void {
    const { network, clock, isLockStep } = this.#options
    const isDue = members.length > 0 && (isLockStep || clock.now() - this.#said.atMs >= this.#periodMs)
    if (members.join() === this.#said.members && !isDue) return
    this.#said = { members: members.join(), atMs: clock.now() }
    const { bytes } = encodeMessage({ kind: 'presence', members, iterationMs, engine: this.#engine })
    network.publish(this.#topic, bytes).catch(() => undefined)
  }

  /** The sorted ids of the other peers that are available for a group. */
  peers(): PeerId[] {
    const { clock, view } = this.#options
    const keptMs = PRESENCE.periods * this.#periodMs
    for (const [id, { atMs, iterationMs }] of this.#heard) if (clock.now() - atMs > keptMs + iterationMs) this.#heard.delete(id)
    return this.#heard.size === 0 ? [] : view().filter((id) => this.#heard.has(id))
  }

  /** Forgets these peers until their next presence message. */
  forget(peers: readonly PeerId[]): void {
    for (const id of peers) this.#heard.delete(id)
  }

  iterationMs(peers: readonly PeerId[]): number[] {
    return peers.flatMap((id) => this.#heard.get(id)?.iterationMs ?? [])
  }

  /** The members of the best other group that has room for `own`, the members of this peer's group. Null if there is no such group. */
  otherGroup(own: readonly PeerId[]): readonly PeerId[] | null {
    return this.prospect(own).group
  }

  /** Like `otherGroup`, but also lists the other peers that are expected to join that group. */
  prospect(own: readonly PeerId[]): Prospect {
    return prospectOf(own, new Map(this.peers().map((id) => [id, this.#heard.get(id)!.members])))
  }

  /** Those of `peers` to which there is a direct connection. */
  reached(peers: readonly PeerId[]): PeerId[] {
    const { network, isLockStep } = this.#options
    const connected = network.peers()
    return peers.filter((peer) => isLockStep || connected.some(({ id, relayed }) => id === peer && !relayed))
  }

  /** Dials those of `peers` that have no direct connection. Never rejects. */
  async connect(peers: readonly PeerId[]): Promise<void> {
    const reached = this.reached(peers)
    const addresses = peers.map((id) => (reached.includes(id) ? [] : (this.#options.remotes.get(id)?.heartbeat?.addresses ?? [])))
    await Promise.allSettled(addresses.filter(({ length }) => length > 0).map((each) => reachPeer(this.#options, each)))
  }

  /** Measures the link to one of `peers`, if a probe is due. Bandwidth is measured only if `isPromising` accepts the link's latency. */
  async probe(peers: readonly PeerId[], isPromising: (link: Link) => boolean): Promise<void> {
    const { clock, isLockStep } = this.#options
    if (isLockStep || peers.length === 0 || this.#isProbing || clock.now() < this.#probeAtMs) return
    this.#isProbing = true
    const peer = peers[this.#probes++ % peers.length]!
    await this.connect([peer])
    const emptyMs = await this.#fastest(peer, 0)
    const fullMs = isPromising({ latencyMs: emptyMs / 2, msPerByte: 0 }) ? await this.#fastest(peer, PROBE.bytes) : PROBE.timeoutMs
    const probed = { latencyMs: emptyMs / 2, msPerByte: Math.max(0, fullMs - emptyMs) / PROBE.bytes }
    const cost = ({ latencyMs, msPerByte }: Link) => latencyMs + PROBE.bytes * msPerByte
    this.link = this.#probed !== null && cost(this.#probed) < cost(probed) ? this.#probed : probed
    this.#probed = probed
    this.#isProbing = false
    this.#probeAtMs = clock.now() + this.#probeAgainMs
    this.#probeAgainMs = Math.min(PROBE.againMs.last, 2 * this.#probeAgainMs)
    this.#mailbox.wake()
  }

  get #periodMs(): number {
    return Math.max(PRESENCE.leastMs, PRESENCE.perPeerMs * this.#heard.size)
  }

  async #fastest(peer: PeerId, bytes: number): Promise<number> {
    let least = Number.POSITIVE_INFINITY
    for (let trip = 0; trip === 0 || (trip < PROBE.trips && Number.isFinite(least)); trip++)
      least = Math.min(least, await this.#mailbox.roundTrip(peer, this.#serial++, bytes, PROBE.timeoutMs))
    return least
  }

  /**
   * Call when a new peer appears. Makes our presence message and a link probe due immediately, because the newcomer has not heard of us and
   * earlier probes may have gone unanswered.
   */
  #met(): void {
    this.#said.atMs = this.#probeAtMs = Number.NEGATIVE_INFINITY
    this.#probeAgainMs = PROBE.againMs.first
  }

  #receive(publisher: PeerId, bytes: Uint8Array): Verdict {
    const { network, trusted, clock } = this.#options
    if (publisher === network.id || !trusted.may(publisher, 'give', 'group')) return 'ignore'
    const message = decodeMessage(bytes)
    if (message?.kind !== 'presence') return 'reject'
    if (message.members.length === 0 || message.engine !== this.#engine) this.#heard.delete(publisher)
    else {
      if (!this.#heard.has(publisher)) this.#met()
      this.#heard.set(publisher, { ...message, atMs: clock.now() })
    }
    this.#mailbox.wake()
    return 'accept'
  }
}
