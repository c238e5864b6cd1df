/**
 * Establishes trust between peers. Each publishes its credential (wire/credential.ts), which has its name and may prove that it knows the
 * run's secret, and records in trusted.ts what the others' credentials prove.
 *
 * Credentials have their own gossip topic, which untrusted peers also forward. A credential is
 * published with the first few heartbeats after a peer joins, and with every CREDENTIAL_EVERY_HEARTBEATS-th heartbeat. A trusted newcomer's
 * credential is answered without waiting for a heartbeat. A peer that cannot wait for gossip requests a credential directly.
 *
 * A `Gcra` is a rate limiter, whose `take` returns 0 within the limit.
 */
import { shortId } from '../../observe/format.ts'
import type { Network, PeerId, Verdict } from '../../ports/network.ts'
import { Gcra, KeyedGcra } from '../../util/gcra.ts'
import { decodeCredential, encodeCredential } from '../../wire/credential.ts'
import { MAX_CREDENTIAL_BYTES } from '../../wire/limits.ts'
import { CREDENTIAL_PROTOCOL, credentialTopic } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import {
  CREDENTIAL_EVERY_HEARTBEATS,
  CREDENTIAL_RATE,
  CREDENTIAL_REPEATS,
  GREETING_DELAY_MS,
  HEARTBEAT_PERIOD_PER_PEER_MS,
  MAX_REMOTE_PEERS,
  MAX_WRONG_SECRETS_REPORTED,
  REQUEST_TIMEOUT_MS,
  TOTAL_HEARTBEAT_RATE,
} from './limits.ts'
import { sentName } from './names.ts'

/** What this peer's credential is made from. */
export interface OwnCredential {
  /** The run's secret, or null if this peer does not have it. */
  readonly secret: Uint8Array | null
  readonly name: string | null
}

/** Requests a peer's credential. It can fail like any request. */
export function requestCredential(network: Network, peer: PeerId, own: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
  return network.request(peer, CREDENTIAL_PROTOCOL, own, { maxResponseBytes: MAX_CREDENTIAL_BYTES, timeoutMs: REQUEST_TIMEOUT_MS, signal })
}

export class Credentials {
  readonly #context: PeerContext
  readonly #secret: Uint8Array | null
  readonly #own: Uint8Array
  readonly #perPublisher = new KeyedGcra(CREDENTIAL_RATE, MAX_REMOTE_PEERS)
  readonly #unproved = new Gcra(TOTAL_HEARTBEAT_RATE)
  readonly #toldWrong = new Set<PeerId>()
  #heartbeats = 0
  #repeats = CREDENTIAL_REPEATS
  #isAnswering = false

  constructor(context: PeerContext, { secret, name }: OwnCredential) {
    const { run, network, incarnation, trusted } = context
    this.#context = context
    this.#secret = secret
    this.#own = encodeCredential(
      { incarnation, trustsAll: trusted.all, name: sentName(name, network.id, trusted.scope) },
      { run: run.id, sender: network.id, secret },
    )
  }

  subscribe(): void {
    const { network, run } = this.#context
    network.subscribe(credentialTopic(run.id), MAX_CREDENTIAL_BYTES, (sender, bytes) => this.#receive(sender, bytes))
    network.serve(CREDENTIAL_PROTOCOL, MAX_CREDENTIAL_BYTES, async (peer, bytes) => {
      // A peer that has not joined yet sends one byte in place of its credential.
      if (bytes.length > 1) this.#receive(peer, bytes)
      return this.#own
    })
  }

  /**
   * Exchanges credentials with `peer` directly, so that each side knows whether it trusts the other. If this fails, gossip delivers them
   * later.
   */
  async exchange(peer: PeerId): Promise<void> {
    const { network, signal } = this.#context
    const theirs = await requestCredential(network, peer, this.#own, signal).catch(() => null)
    if (theirs !== null) this.#receive(peer, theirs)
  }

  /** Publishes this peer's credential with the next few heartbeats, for a new peer that may not have it. */
  repeat(): void {
    this.#repeats = CREDENTIAL_REPEATS
  }

  /** Call after each heartbeat of this peer. Publishes the credential if it is due. */
  afterHeartbeat(): void {
    const isDue = ++this.#heartbeats % CREDENTIAL_EVERY_HEARTBEATS === 0 || this.#repeats > 0
    this.#repeats = Math.max(0, this.#repeats - 1)
    if (isDue) this.#publish().catch(this.#context.onFailure)
  }

  #publish(): Promise<unknown> {
    const { network, run } = this.#context
    return network.publish(credentialTopic(run.id), this.#own)
  }

  #receive(sender: PeerId, bytes: Uint8Array): Verdict {
    const { network, run, clock, trusted, refuse } = this.#context
    if (sender === network.id) return 'ignore'
    if (this.#perPublisher.take(sender, clock.now()) > 0) return 'excess'
    let credential: ReturnType<typeof decodeCredential>
    try {
      credential = decodeCredential(bytes, { run: run.id, sender, secret: this.#secret })
    } catch {
      refuse(sender, 'bad_credential')
      return 'reject'
    }
    const { proof, ...shown } = credential
    // The total rate limit applies only to unproved credentials, so that a flood of them cannot block those of trusted peers.
    if (proof !== 'right' && this.#unproved.take(clock.now()) > 0) return 'ignore'
    const isNew = trusted.note(sender, { ...shown, proved: proof === 'right' })
    if (!isNew) return 'accept'
    this.repeat()
    if (trusted.has(sender)) this.#answer().catch(this.#context.onFailure)
    if (proof === 'wrong' && !trusted.isMutual(sender)) this.#tellWrong(sender)
    return 'accept'
  }

  /**
   * Publishes our credential after a short delay, once for all peers that arrive meanwhile. The delay grows with the number of peers, since
   * all of them answer.
   */
  async #answer(): Promise<void> {
    const { clock, remotes, signal } = this.#context
    if (this.#isAnswering) return
    this.#isAnswering = true
    await clock.sleep(GREETING_DELAY_MS + HEARTBEAT_PERIOD_PER_PEER_MS * remotes.aliveCount, signal)
    this.#isAnswering = false
    await this.#publish()
  }

  /** Warns that `sender` has a different secret. Neither peer can know which of the two secrets is the creator's. */
  #tellWrong(sender: PeerId): void {
    if (this.#toldWrong.has(sender) || this.#toldWrong.size >= MAX_WRONG_SECRETS_REPORTED) return
    this.#toldWrong.add(sender)
    const message = `This peer and peer ${shortId(sender)} have different secrets for this run, so they are untrusted peers to each other and only average. The one whose invite token was wrong should join again with the token that grapevine invite prints on the run's creator.`
    this.#context.emit({ event: 'warning', code: 'wrong_secret', message })
  }
}
