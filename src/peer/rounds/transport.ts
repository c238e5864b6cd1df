/**
 * Transports the contributions to rounds with a common start. Small ones are gossiped; large ones are announced by gossip and fetched from
 * their sender. Only mutually trusted peers are heard and served.
 */
import type { PeerId, Verdict } from '../../ports/network.ts'
import { follow } from '../../util/abort.ts'
import { GrapevineError } from '../../util/errors.ts'
import { ROUND_PROTOCOL, roundTopic } from '../../wire/protocol.ts'
import {
  decodeRoundMessage,
  decodeRoundRequest,
  encodeRoundMessage,
  encodeRoundRequest,
  maxRoundMessageBytes,
  ROUND_REQUEST_BYTES,
  type RoundMessage,
} from '../../wire/rounds/contribution.ts'
import type { PeerContext } from '../membership/context.ts'
import { KEPT_CONTRIBUTIONS, MAX_GOSSIP_CONTRIBUTION_BYTES, PULL } from './limits.ts'

interface RoundTransportOptions
  extends Pick<PeerContext, 'network' | 'clock' | 'run' | 'trusted' | 'authors' | 'incarnation' | 'signal' | 'refuse'> {
  /** All peers that take part in the run and are reached directly. */
  readonly view: () => readonly PeerId[]
  readonly onMessage: (author: PeerId, message: RoundMessage, bytes: number) => void
}

export class RoundTransport {
  readonly #options: RoundTransportOptions
  readonly #topic: string
  /** This peer's large contributions, by round, for other peers to fetch. */
  readonly #offered = new Map<number, Uint8Array>()
  readonly #pulls = new Set<{ readonly author: PeerId; readonly round: number; readonly ending: AbortController }>()
  /** Duration of the longest recent pull; null before the first. */
  #longestMs: number | null = null
  #listens = false

  constructor(options: RoundTransportOptions) {
    this.#options = options
    this.#topic = roundTopic(options.run.id)
  }

  serve(): void {
    this.#options.network.serve(ROUND_PROTOCOL, ROUND_REQUEST_BYTES, async (peer, request) => {
      const offered = this.#options.trusted.may(peer, 'get', 'contribution') ? this.#offered.get(decodeRoundRequest(request)) : undefined
      if (offered === undefined) throw new GrapevineError('gone', 'peer', 'There is no such contribution for this peer.')
      return offered
    })
  }

  /** Subscribing is how a peer says that it is ready for rounds. */
  listen(listens: boolean): void {
    const { network } = this.#options
    if (listens === this.#listens) return
    this.#listens = listens
    if (listens) network.subscribe(this.#topic, MAX_GOSSIP_CONTRIBUTION_BYTES, (author, bytes) => this.#receive(author, bytes))
    else {
      network.unsubscribe(this.#topic)
      this.#offered.clear()
    }
  }

  /** The other trusted peers that are present. */
  trusted(): readonly PeerId[] {
    const { view, network, trusted } = this.#options
    return view().filter((id) => id !== network.id && trusted.may(id, 'give', 'contribution'))
  }

  /** The trusted peers that are ready for rounds. */
  ready(): readonly PeerId[] {
    const subscribers = this.#options.network.subscribers(this.#topic)
    return this.trusted().filter((id) => subscribers.includes(id))
  }

  async publish(message: Omit<RoundMessage, 'incarnation'>): Promise<void> {
    const { network, incarnation } = this.#options
    const whole = { ...message, incarnation }
    const bytes = encodeRoundMessage(whole)
    const isLarge = bytes.length > MAX_GOSSIP_CONTRIBUTION_BYTES
    if (isLarge) this.#offered.set(message.round, bytes)
    for (const round of [...this.#offered.keys()].slice(0, -KEPT_CONTRIBUTIONS)) this.#offered.delete(round)
    await network.publish(this.#topic, isLarge ? encodeRoundMessage({ ...whole, body: null }) : bytes)
  }

  #receive(author: PeerId, bytes: Uint8Array): Verdict {
    const { authors, onMessage } = this.#options
    if (!this.trusted().includes(author)) return 'ignore'
    const message = this.#decoded(author, bytes)
    if (message === null) return 'reject'
    // Anybody can replay a message that was signed before its author restarted.
    if (message.incarnation < (authors.get(author)?.beacon?.incarnation ?? 0)) return 'ignore'
    onMessage(author, message, bytes.length)
    if (message.body === null && message.steps > 0) void this.#pull(author, message.round)
    return 'accept'
  }

  /**
   * Fetches a large contribution, and cancels fetches of rounds that its sender no longer keeps. A failed fetch counts as missed at the
   * round's deadline.
   */
  async #pull(author: PeerId, round: number): Promise<void> {
    const { network, clock, run, signal, onMessage } = this.#options
    const earlier = [...this.#pulls].filter((pull) => pull.author === author)
    if (earlier.some((pull) => pull.round >= round)) return
    for (const pull of earlier.slice(0, 1 - KEPT_CONTRIBUTIONS)) pull.ending.abort()
    const pull = { author, round, ending: new AbortController() }
    const unlink = follow(signal, pull.ending)
    this.#pulls.add(pull)
    let bytes: Uint8Array | null = null
    for (let attempt = 1; bytes === null && attempt <= PULL.attempts && !pull.ending.signal.aborted; attempt++) {
      const askedAtMs = clock.now()
      const learnedMs =
        attempt < PULL.attempts ? Math.max(PULL.leastMs, PULL.times * attempt * (this.#longestMs ?? PULL.mostMs)) : PULL.mostMs
      const options = {
        maxResponseBytes: maxRoundMessageBytes(run),
        timeoutMs: Math.min(PULL.mostMs, learnedMs),
        signal: pull.ending.signal,
      }
      bytes = await network.request(author, ROUND_PROTOCOL, encodeRoundRequest(round), options).catch(() => null)
      if (bytes !== null) this.#longestMs = Math.max(PULL.fading * (this.#longestMs ?? 0), clock.now() - askedAtMs)
    }
    this.#pulls.delete(pull)
    unlink()
    const message = bytes === null ? null : this.#decoded(author, bytes)
    if (message !== null) onMessage(author, message, bytes!.length)
  }

  #decoded(author: PeerId, bytes: Uint8Array): RoundMessage | null {
    try {
      return decodeRoundMessage(bytes, this.#options.run)
    } catch (error) {
      if (!(error instanceof GrapevineError)) throw error
      this.#options.refuse(author, error.code)
      return null
    }
  }
}
