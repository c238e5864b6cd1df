/**
 * Which other peers take part in the run, as one peer knows. It says by beacons that it is there, hears theirs over gossip or through a relay, and dials
 * peers again that it lost. How each of them stands is told as the event `peer`.
 */
import { Sketcher } from '../../average/sketch.ts'
import type { PeerEvent, PeerState } from '../../observe/events.ts'
import type { PeerChange, PeerId, Verdict } from '../../ports/network.ts'
import { printableName } from '../../wire/credential.ts'
import { MAX_BEACON_BYTES } from '../../wire/limits.ts'
import { isMissing } from '../../wire/missing.ts'
import { beaconTopic } from '../../wire/protocol.ts'
import type { Author } from './authors.ts'
import { Beacons, type BeaconsOptions } from './beacons.ts'
import type { PeerContext } from './context.ts'
import { Credentials, type OwnCredential } from './credentials.ts'
import { GREETING_DELAY_MS } from './limits.ts'
import { Missing } from './missing.ts'
import { distinctNames } from './names.ts'
import { Redialler } from './redial.ts'
import { Relayed } from './relayed.ts'

interface MembershipOptions extends PeerContext, Pick<BeaconsOptions, 'epoch' | 'ownRounds' | 'onUsurped'> {
  /** Addresses to keep trying besides those that others announce. */
  readonly knownAddresses: readonly string[]
  /** Absent: this peer shows none, and reads none. */
  readonly credential?: OwnCredential | undefined
  readonly onAlive: () => void
  /** A connection ended; its peer may still be heard through others. */
  readonly onDisconnected: (peer: PeerId) => void
}

export class Membership {
  readonly #options: MembershipOptions
  readonly #beacons: Beacons
  readonly #relayed: Relayed
  readonly #credentials: Credentials | null
  /** Of runs with partners in groups, which are for many; null in others, whose released peers know nothing of it. */
  readonly #missing: Missing | null
  /** New neighbours that get a beacon in a moment. */
  #greeted = new Set<PeerId>()

  constructor(options: MembershipOptions) {
    this.#options = options
    const isLarge = options.run.manifest.averaging.partner === 'groups'
    this.#missing = isLarge
      ? new Missing({
          ...options,
          onMissing: (author) => this.#beacons.setState(author, 'silent'),
          onAccused: () => this.#beacons.greet(),
        })
      : null
    this.#beacons = new Beacons({
      ...options,
      isCalm: isLarge,
      sketcher: new Sketcher(options.run.id, options.run.initial),
      onState: (author, state) => this.#onState(author, state),
      onPublished: (bytes) => {
        this.#relayed.published(bytes)
        this.#credentials?.afterBeacon()
      },
    })
    this.#credentials = options.credential === undefined ? null : new Credentials(options, options.credential)
    this.#relayed = new Relayed({ ...options, receive: (author, bytes) => void this.#receive(author, bytes, true) })
  }

  /** Hears beacons and connections, those that stand already first; the returned function ends the latter. */
  watch(): () => void {
    const { run, network } = this.#options
    network.subscribe(beaconTopic(run.id), MAX_BEACON_BYTES, (author, bytes) => this.#receive(author, bytes))
    this.#relayed.serve()
    this.#credentials?.subscribe()
    const release = network.onPeer((change) => this.#onConnection(change))
    for (const { id } of network.peers()) this.#onConnection({ id, state: 'connected' })
    return release
  }

  /** Own beacons, and dialling, until the peer stops. */
  run(): readonly Promise<void>[] {
    const redialler = new Redialler({ ...this.#options, addresses: () => this.addressBook() })
    return [this.#beacons.run(), redialler.run()]
  }

  /** Takes in a beacon that was heard before this peer took part. */
  hear(author: PeerId, beacon: Uint8Array): void {
    this.#receive(author, beacon)
  }

  async exchangeCredentials(peer: PeerId): Promise<void> {
    await this.#credentials?.exchange(peer)
  }

  /** Says goodbye to all peers. */
  leave(): Promise<void> {
    return this.#beacons.leave()
  }

  /** `author` sent what only a peer of the run can send, so it is there, also when its first beacon is still on its way. */
  met(author: Author): void {
    this.#missing?.heard(author)
    this.#beacons.setState(author, 'alive')
  }

  /** A partner did not answer, or could not be connected to. */
  unreached(id: PeerId): void {
    this.#missing?.tell(id).catch(this.#options.onFailure)
  }

  /** It is kept out from now on: what it sent is dropped. */
  shutOut(id: PeerId): void {
    const author = this.#options.authors.get(id)
    if (author === undefined) return
    author.pending = null
    author.normalisers = null
    this.#beacons.setState(author, 'banned')
  }

  /** Are all peers of the run that are reached at all reached through relays? */
  get relayedOnly(): boolean {
    return this.#relayed.isAlone
  }

  /** Estimated from beacons; null while it is unknown. */
  consensusDistance(identical?: readonly PeerId[]): number | null {
    return this.#beacons.consensusDistance(identical)
  }

  names(): ReadonlyMap<PeerId, string> {
    const { network, credential, authors, trusted } = this.#options
    const others = authors.values().map(({ id }) => [id, trusted.nameOf(id)] as const)
    return distinctNames([[network.id, printableName(credential?.name ?? '')], ...others])
  }

  /** Addresses worth dialling: those that authors announce, then those we were given. */
  addressBook(): readonly string[] {
    const { authors, knownAddresses } = this.#options
    return [...new Set([...authors.announced(), ...knownAddresses])]
  }

  #onConnection({ id, state }: PeerChange): void {
    const { authors, clock, emit, onDisconnected } = this.#options
    const known = authors.get(id)
    if (state === 'disconnected') {
      onDisconnected(id)
      // It never took part: a look at the manifest, a failed join. One that did may still be heard through others.
      if (known?.state === 'connecting') this.#beacons.setState(known, 'left')
      return
    }
    if (known?.state !== 'alive') {
      authors.change(authors.hear(id, clock.now()), { state: 'connecting' })
      emit({ event: 'peer', id, state: 'connecting' })
    }
    if (this.#missing === null) this.#beacons.greet()
    else this.#greet(id)
  }

  /**
   * Gives a beacon to this new neighbour alone: in a swarm of many, partners change with every round, which is no news to all. All get one where the
   * last reached nobody.
   */
  #greet(id: PeerId): void {
    const { clock, signal, onFailure } = this.#options
    this.#greeted.add(id)
    if (this.#greeted.size > 1) return
    const greet = async () => {
      await clock.sleep(GREETING_DELAY_MS, signal)
      const greeted = this.#greeted
      this.#greeted = new Set()
      if (!this.#beacons.isHeard) this.#beacons.greet()
      this.#relayed.hand(await this.#beacons.next(), greeted)
    }
    greet().catch((error: unknown) => {
      if (!signal.aborted) onFailure(error)
    })
  }

  #receive(id: PeerId, bytes: Uint8Array, overRelay = false): Verdict {
    if (this.#missing !== null && isMissing(bytes)) return this.#missing.receive(id, bytes)
    const verdict = this.#beacons.receive(id, bytes, overRelay)
    if (verdict === 'accept') this.#missing?.heard(this.#options.authors.get(id)!)
    return verdict
  }

  #onState({ id }: Author, state: PeerState): void {
    const { emit, onAlive, trusted } = this.#options
    emit({ event: 'peer', id, state })
    trusted.changed()
    if (state !== 'alive') return
    this.#credentials?.repeat()
    onAlive()
  }
}

/** What a person should hear when an author is no longer listened to. */
export function muted({ id, refusals, trust }: Author): PeerEvent {
  const causes = [...refusals].map(([code, count]) => `${code} ${count}`).join(', ')
  const message = `Peer ${id} is not listened to for a while: too much of what it sent was refused (${causes}; trust ${trust.score.toFixed(2)}).`
  return { event: 'warning', code: 'muted', message }
}
