/**
 * How contributions travel: through gossip, or, where they are large, announced there and pulled from their author. Only peers with which trust is
 * mutual are heard and served.
 */
import type { PeerId, Verdict } from '../../ports/network.ts'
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
import type { PeerContext } from '../members/context.ts'
import { KEPT_CONTRIBUTIONS, MAX_GOSSIP_CONTRIBUTION_BYTES, PULL_ATTEMPTS, PULL_TIMEOUT_MS } from './limits.ts'

interface PostOptions extends Pick<PeerContext, 'network' | 'run' | 'trusted' | 'authors' | 'incarnation' | 'signal' | 'refuse'> {
  /** All peers that take part in the run and are reached directly. */
  readonly view: () => readonly PeerId[]
  readonly onMessage: (author: PeerId, message: RoundMessage, bytes: number) => void
}

export class Post {
  readonly #options: PostOptions
  readonly #topic: string
  /** Own contributions that others pull, by round. */
  readonly #offered = new Map<number, Uint8Array>()
  /** Authors of whom a contribution is being pulled, with the round of their newest one. */
  readonly #pulling = new Map<PeerId, number>()
  #listens = false

  constructor(options: PostOptions) {
    this.#options = options
    this.#topic = roundTopic(options.run.id)
  }

  serve(): void {
    this.#options.network.serve(ROUND_PROTOCOL, ROUND_REQUEST_BYTES, async (peer, request) => {
      const offered = this.#options.trusted.isMutual(peer) ? this.#offered.get(decodeRoundRequest(request)) : undefined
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

  /** The trusted others that are there. */
  trusted(): readonly PeerId[] {
    const { view, network, trusted } = this.#options
    return view().filter((id) => id !== network.id && trusted.isMutual(id))
  }

  /** Those of them that are ready. */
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
    const { network, trusted, authors, onMessage } = this.#options
    if (author === network.id || !trusted.isMutual(author)) return 'ignore'
    const message = this.#decoded(author, bytes)
    if (message === null) return 'reject'
    // Anybody can send again what was signed in an earlier life.
    if (message.incarnation < (authors.get(author)?.beacon?.incarnation ?? 0)) return 'ignore'
    onMessage(author, message, bytes.length)
    if (message.body === null && message.steps > 0) void this.#pull(author, message.round)
    return 'accept'
  }

  /** One at a time of each author: on a slow link, what is announced meanwhile is skipped but for the newest. */
  async #pull(author: PeerId, round: number): Promise<void> {
    const isBusy = this.#pulling.has(author)
    this.#pulling.set(author, round)
    if (isBusy) return
    const { network, run, signal, onMessage } = this.#options
    const options = { maxResponseBytes: maxRoundMessageBytes(run), timeoutMs: PULL_TIMEOUT_MS, signal }
    for (let failures = 0; failures < PULL_ATTEMPTS && this.#listens && !signal.aborted; ) {
      const wanted = this.#pulling.get(author)!
      // A contribution that does not come is missed at the round's deadline, and counted there.
      const bytes = await network.request(author, ROUND_PROTOCOL, encodeRoundRequest(wanted), options).catch(() => null)
      const message = bytes === null ? null : this.#decoded(author, bytes)
      if (message === null) failures++
      else onMessage(author, message, bytes!.length)
      if (message !== null && this.#pulling.get(author) === wanted) break
    }
    this.#pulling.delete(author)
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
