/**
 * How peers come to trust each other: each publishes its credential (wire/credential.ts), and notes in trusted.ts what those of the others prove.
 * Credentials have a gossip topic of their own, which untrusted peers forward too and released peers do not subscribe to. One goes out with the first
 * beacons after a peer came, and with every CREDENTIAL_EVERY_BEACONS-th; a trusted newcomer's is answered without waiting for a beacon.
 * A peer that cannot wait for gossip asks directly.
 */
import { shortId } from '../../observe/format.ts'
import type { Network, PeerId, Verdict } from '../../ports/network.ts'
import { Gcra, KeyedGcra } from '../../util/gcra.ts'
import { decodeCredential, encodeCredential } from '../../wire/credential.ts'
import { MAX_CREDENTIAL_BYTES } from '../../wire/limits.ts'
import { CREDENTIAL_PROTOCOL, credentialTopic } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import {
  BEACON_PERIOD_PER_PEER_MS,
  CREDENTIAL_EVERY_BEACONS,
  CREDENTIAL_RATE,
  CREDENTIAL_REPEATS,
  GREETING_DELAY_MS,
  MAX_AUTHORS,
  MAX_WRONG_SECRETS_TOLD,
  REQUEST_TIMEOUT_MS,
  TOTAL_BEACON_RATE,
} from './limits.ts'

/** What a peer shows to the others. */
export interface OwnCredential {
  /** The run's; null: this peer has none. */
  readonly secret: Uint8Array | null
  readonly name: string | null
}

/** Fails as a request does, also with peers before 0.3.0. */
export function requestCredential(network: Network, peer: PeerId, own: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
  return network.request(peer, CREDENTIAL_PROTOCOL, own, { maxResponseBytes: MAX_CREDENTIAL_BYTES, timeoutMs: REQUEST_TIMEOUT_MS, signal })
}

export class Credentials {
  readonly #context: PeerContext
  readonly #secret: Uint8Array | null
  readonly #own: Uint8Array
  readonly #perAuthor = new KeyedGcra(CREDENTIAL_RATE, MAX_AUTHORS)
  readonly #unproved = new Gcra(TOTAL_BEACON_RATE)
  readonly #toldWrong = new Set<PeerId>()
  #beacons = 0
  #repeats = CREDENTIAL_REPEATS
  #isAnswering = false

  constructor(context: PeerContext, { secret, name }: OwnCredential) {
    const { run, network, incarnation, trusted } = context
    this.#context = context
    this.#secret = secret
    this.#own = encodeCredential({ incarnation, trustsAll: trusted.all, name }, { run: run.id, author: network.id, secret })
  }

  subscribe(): void {
    const { network, run } = this.#context
    network.subscribe(credentialTopic(run.id), MAX_CREDENTIAL_BYTES, (author, bytes) => this.#receive(author, bytes))
    network.serve(CREDENTIAL_PROTOCOL, MAX_CREDENTIAL_BYTES, async (peer, bytes) => {
      if (bytes.length > 1) this.#receive(peer, bytes)
      return this.#own
    })
  }

  /** Afterwards each of the two knows whether it trusts the other. Where this fails, they find out by gossip. */
  async exchange(peer: PeerId): Promise<void> {
    const { network, signal } = this.#context
    const theirs = await requestCredential(network, peer, this.#own, signal).catch(() => null)
    if (theirs !== null) this.#receive(peer, theirs)
  }

  /** A peer came that may not have this one's credential. */
  repeat(): void {
    this.#repeats = CREDENTIAL_REPEATS
  }

  /** An own beacon went out. */
  afterBeacon(): void {
    const isDue = ++this.#beacons % CREDENTIAL_EVERY_BEACONS === 0 || this.#repeats > 0
    this.#repeats = Math.max(0, this.#repeats - 1)
    if (isDue) this.#publish().catch(this.#context.onFailure)
  }

  #publish(): Promise<unknown> {
    const { network, run } = this.#context
    return network.publish(credentialTopic(run.id), this.#own)
  }

  #receive(author: PeerId, bytes: Uint8Array): Verdict {
    const { network, run, clock, trusted, refuse } = this.#context
    if (author === network.id) return 'ignore'
    if (this.#perAuthor.take(author, clock.now()) > 0) return 'excess'
    let credential: ReturnType<typeof decodeCredential>
    try {
      credential = decodeCredential(bytes, { run: run.id, author, secret: this.#secret })
    } catch {
      refuse(author, 'bad_credential')
      return 'reject'
    }
    const { proof, ...shown } = credential
    // A flood of untrusted peers' credentials does not keep out those of trusted ones.
    if (proof !== 'right' && this.#unproved.take(clock.now()) > 0) return 'ignore'
    if (!trusted.note(author, { ...shown, proved: proof === 'right' })) return 'accept'
    this.repeat()
    if (trusted.has(author)) this.#answer().catch(this.#context.onFailure)
    if (proof === 'wrong' && !trusted.isMutual(author)) this.#tellWrong(author)
    return 'accept'
  }

  /** One answer serves all who come meanwhile; the more peers answer, the longer each waits. */
  async #answer(): Promise<void> {
    const { clock, authors, signal } = this.#context
    if (this.#isAnswering) return
    this.#isAnswering = true
    await clock.sleep(GREETING_DELAY_MS + BEACON_PERIOD_PER_PEER_MS * authors.aliveCount, signal)
    this.#isAnswering = false
    await this.#publish()
  }

  /** Neither of the two can know whose secret is the creator's. */
  #tellWrong(author: PeerId): void {
    if (this.#toldWrong.has(author) || this.#toldWrong.size >= MAX_WRONG_SECRETS_TOLD) return
    this.#toldWrong.add(author)
    const message = `This peer and peer ${shortId(author)} have different secrets for this run, so they are untrusted peers to each other and only average. The one whose invite token was wrong should join again with the token that grapevine invite prints on the run's creator.`
    this.#context.emit({ event: 'warning', code: 'wrong_secret', message })
  }
}
