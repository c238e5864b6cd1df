/**
 * Tracks which other peers take part in the run. It publishes this peer's heartbeats, receives the others' by gossip or through a relay,
 * and redials lost peers. Each change in a peer's state is emitted as a `peer` event.
 *
 * A credential has a peer's name, and may prove that it knows the run's secret.
 */
import { Sketcher } from '../../average/sketch.ts'
import type { PeerEvent, PeerState } from '../../observe/events.ts'
import type { PeerChange, PeerId, Verdict } from '../../ports/network.ts'
import { printableName } from '../../wire/credential.ts'
import { MAX_HEARTBEAT_BYTES } from '../../wire/limits.ts'
import { isMissing } from '../../wire/missing.ts'
import { heartbeatTopic } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import { Credentials, type OwnCredential } from './credentials.ts'
import { FailedJoins } from './failed-joins.ts'
import { Heartbeats, type HeartbeatsOptions } from './heartbeats.ts'
import { GREETING_DELAY_MS } from './limits.ts'
import { Missing } from './missing.ts'
import { distinctNames, withClaimedNames } from './names.ts'
import { Redialler } from './redial.ts'
import { Relayed } from './relayed.ts'
import type { RemotePeer } from './remote-peers.ts'

/**
 * `ownRounds` counts the averaging rounds that this peer has made, and `epoch` is that count shifted to match the other peers'.
 * `onIdentityTaken` is called if a newer process uses this peer's key, and `onHeartbeat` for each new heartbeat of another peer.
 */
interface MembershipOptions extends PeerContext, Pick<HeartbeatsOptions, 'epoch' | 'ownRounds' | 'onIdentityTaken' | 'onHeartbeat'> {
  /** Addresses to keep trying besides those that others announce. */
  readonly knownAddresses: readonly string[]
  /** If absent, this peer neither sends nor reads credentials. */
  readonly credential?: OwnCredential | undefined
  /** Called when another peer joins or returns. */
  readonly onAlive: () => void
  /** Called when a connection ends. Its peer may still be heard through gossip. */
  readonly onDisconnected: (peer: PeerId) => void
}

export class Membership {
  readonly #options: MembershipOptions
  readonly heartbeats: Heartbeats
  readonly relayed: Relayed
  readonly #credentials: Credentials | null
  readonly #failedJoins: FailedJoins
  /** Handles missing-peer notices, which allow rare heartbeats. Null unless the partner rule is `groups`, the one for large swarms. */
  readonly #missing: Missing | null
  /** New neighbours that are about to be sent a heartbeat. */
  #greeted = new Set<PeerId>()

  constructor(options: MembershipOptions) {
    this.#options = options
    const isLarge = options.run.manifest.averaging.partner === 'groups'
    this.#missing = isLarge
      ? new Missing({
          ...options,
          onMissing: (remote) => this.heartbeats.setState(remote, 'silent'),
          // Another peer has reported this one as missing, so the next heartbeat is sent early.
          onAccused: () => this.heartbeats.greet(),
        })
      : null
    this.heartbeats = new Heartbeats({
      ...options,
      hasSlowHeartbeats: isLarge,
      // Each heartbeat has a sketch, a small random projection of the weights, from which peers estimate how far apart they are.
      sketcher: new Sketcher(options.run.id, options.run.initial),
      onState: (remote, state) => this.#onState(remote, state),
      onPublished: (bytes) => {
        this.relayed.published(bytes)
        this.#credentials?.afterHeartbeat()
      },
    })
    this.#credentials = options.credential === undefined ? null : new Credentials(options, options.credential)
    this.#failedJoins = new FailedJoins({ ...options, onGone: (remote) => this.heartbeats.setState(remote, 'left') })
    this.relayed = new Relayed({ ...options, receive: (sender, bytes) => void this.#receive(sender, bytes, { overRelay: true }) })
  }

  /**
   * Starts receiving heartbeats and watching connections, beginning with those already open. The returned function stops watching
   * connections.
   */
  watch(): () => void {
    const { run, network } = this.#options
    network.subscribe(heartbeatTopic(run.id), MAX_HEARTBEAT_BYTES, (sender, bytes) => this.#receive(sender, bytes))
    this.relayed.serve()
    this.#credentials?.subscribe()
    const releases = [network.onPeer((change) => this.#onConnection(change)), this.#failedJoins.watch()]
    for (const { id } of network.peers()) this.#onConnection({ id, state: 'connected' })
    return () => {
      for (const release of releases) release()
    }
  }

  /** Starts the heartbeat and redial loops, which run until the peer stops. */
  run(): readonly Promise<void>[] {
    const redialler = new Redialler({ ...this.#options, addresses: () => this.addressBook() })
    return [this.heartbeats.run(), redialler.run()]
  }

  /** Processes a heartbeat that arrived while this peer was still joining. */
  hear(sender: PeerId, heartbeat: Uint8Array): void {
    this.#receive(sender, heartbeat)
  }

  async exchangeCredentials(peer: PeerId): Promise<void> {
    await this.#credentials?.exchange(peer)
  }

  /** Marks `remote` as alive because it sent a valid message of this run, even if its first heartbeat has not arrived yet. */
  met(remote: RemotePeer): void {
    this.#missing?.heard(remote)
    this.heartbeats.setState(remote, 'alive')
  }

  /** Reports that a partner did not respond or could not be connected to. */
  unreached(id: PeerId): void {
    this.#missing?.tell(id).catch(this.#options.onFailure)
  }

  /** Marks a peer as banned, and discards its normaliser statistics and any of its weights that wait to be averaged. */
  shutOut(id: PeerId): void {
    const remote = this.#options.remotes.get(id)
    if (remote === undefined) return
    remote.pending = null
    remote.normalisers = null
    this.heartbeats.setState(remote, 'banned')
  }

  /** Whether this peer has the run's secret. */
  get hasSecret(): boolean {
    return this.#options.credential?.secret != null
  }

  names(): ReadonlyMap<PeerId, string> {
    const { network, credential, remotes, trusted } = this.#options
    const others = remotes.values().map(({ id }) => [id, trusted.nameOf(id)] as const)
    const claims = remotes.values().map(({ id }) => [id, this.#failedJoins.nameOf(id) ?? trusted.claimedNameOf(id)] as const)
    return withClaimedNames(distinctNames([[network.id, printableName(credential?.name ?? '')], ...others]), claims)
  }

  /** The addresses worth dialling: those that other peers announce, followed by those that this peer was given. */
  addressBook(): readonly string[] {
    const { remotes, knownAddresses } = this.#options
    return [...new Set([...remotes.announced(), ...knownAddresses])]
  }

  #onConnection({ id, state }: PeerChange): void {
    const { remotes, clock, emit, onDisconnected } = this.#options
    const known = remotes.get(id)
    if (state === 'disconnected') {
      onDisconnected(id)
      // A peer that is alive keeps its state, because gossip may still reach it.
      if (known?.state !== 'connecting') return
      if (known.isJoining && !known.tookPart) this.#failedJoins.observed(id, 'unexplained')
      else this.heartbeats.setState(known, 'left')
      return
    }
    if (known?.state !== 'alive') {
      const remote = Object.assign(remotes.hear(id, clock.now()), { isJoining: false, joinFailure: null })
      remotes.change(remote, { state: 'connecting' })
      emit({ event: 'peer', id, state: 'connecting' })
    }
    if (this.#missing === null) this.heartbeats.greet()
    else this.#greet(id)
  }

  /**
   * Sends a heartbeat directly to a new neighbour. In a large swarm, connections change with every round, so telling all peers would be
   * wasteful. A heartbeat is gossiped only if the last one reached nobody.
   */
  #greet(id: PeerId): void {
    const { clock, signal, onFailure } = this.#options
    this.#greeted.add(id)
    if (this.#greeted.size > 1) return
    const greet = async () => {
      await clock.sleep(GREETING_DELAY_MS, signal)
      const greeted = this.#greeted
      this.#greeted = new Set()
      if (!this.heartbeats.isHeard) this.heartbeats.greet()
      this.relayed.hand(await this.heartbeats.next(), greeted)
    }
    greet().catch(onFailure)
  }

  #receive(id: PeerId, bytes: Uint8Array, { overRelay = false } = {}): Verdict {
    if (this.#missing !== null && isMissing(bytes)) return this.#missing.receive(id, bytes)
    const verdict = this.heartbeats.receive(id, bytes, overRelay)
    if (verdict === 'accept') this.#missing?.heard(this.#options.remotes.get(id)!)
    return verdict
  }

  #onState({ id, tookPart, joinFailure }: RemotePeer, state: PeerState): void {
    const { emit, onAlive, trusted } = this.#options
    const notJoined = state === 'left' && (!tookPart || joinFailure !== null)
    emit({ event: 'peer', id, state, ...(notJoined && { notJoined }) })
    trusted.changed()
    if (state !== 'alive') return
    this.#failedJoins.joined(id)
    this.#credentials?.repeat()
    onAlive()
  }
}

/** The warning that a peer has been muted: its weights and experience are ignored for a while, because its trust score is too low. */
export function muted({ id, refusals, trust }: RemotePeer): PeerEvent {
  const causes = [...refusals].map(([code, count]) => `${code} ${count}`).join(', ')
  const message = `Peer ${id} is not listened to for a while: too much of what it sent was refused (${causes}; trust ${trust.score.toFixed(2)}).`
  return { event: 'warning', code: 'muted', message }
}
