/**
 * Decides which peers may send or receive each kind of message. A peer is trusted once it has proved that it has the run's secret
 * (credentials.ts), or without proof if joining/own-trust.ts grants that. This is unrelated to the trust scores in trust.ts, which count
 * rejected messages.
 */

import { needsTrust } from '../../cooperation/manifest.ts'
import type { TrustScope } from '../../observe/events.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Credential } from '../../wire/credential.ts'
import type { RunManifest } from '../../wire/manifest.ts'
import { MAX_REMOTE_PEERS } from './limits.ts'
import type { RemotePeers } from './remote-peers.ts'

/**
 * Whom this peer can trust: all peers, those that prove the run's secret (`invited`), or none. A run that shares all experience needs
 * trust, so a peer without the secret can only have joined it by trusting all peers. Such a peer keeps trusting all of them when it
 * resumes.
 */
export function trustScope(manifest: RunManifest, trustsAll: boolean, hasSecret: boolean): TrustScope {
  if (trustsAll) return 'all'
  if (hasSecret) return 'invited'
  return needsTrust(manifest) ? 'all' : 'none'
}

/**
 * The set of peers that may send or receive a kind of message.
 * - `mutual`: the trusted peers that also trust this peer.
 * - `trusted if any`: the trusted peers, or every peer if this peer has no means of trusting anybody.
 * - `as strict`: the mutual peers that are at least as careful as this peer. A peer that trusts everybody could pass on an untrusted peer's
 *   claims, so it is included only if this peer trusts everybody too.
 */
type Circle = 'trusted' | 'mutual' | 'trusted if any' | 'as strict'

/**
 * For each kind of message, who may send it to this peer (`give`) and who may receive it from this peer (`get`). The messages needed for
 * joining and averaging are open to every admitted peer, and are not listed: the manifest, a copy of this peer's replica, heartbeats,
 * credentials and parameter frames.
 */
export const RIGHTS = {
  /** A replica that replaces this peer's own. */
  replica: { give: 'trusted' },
  /** A replica that replaces this peer's own at the user's request, through `join` or `--observe`. */
  'requested replica': { give: 'trusted if any' },
  /** Shared rollouts and transitions. */
  experience: { give: 'mutual', get: 'trusted' },
  /** Any message within a group of peers that train in step: gradients, parameter changes, states and statuses. */
  group: { give: 'mutual', get: 'mutual' },
  /** The observations and rewards of the run's sample, and a value in which a peer differs from them. */
  sample: { give: 'trusted', get: 'trusted' },
  /** A stored manifest that holds private arguments in the clear. Every other manifest is public. */
  'private manifest': { give: 'trusted if any', get: 'trusted' },
  /** A peer's best policy. */
  policy: { give: 'mutual', get: 'trusted' },
  /**
   * The messages of a hyperparameter search: a candidate's reported scores and its state, and a joiner's position in the order of joining.
   */
  member: { give: 'mutual', get: 'trusted' },
  name: { give: 'trusted' },
  /** The run's elapsed time, which drives the hyperparameter schedules and the end of a run with a time budget. */
  time: { give: 'trusted' },
  /** The returns of the sender's own training episodes, which count towards `solved`. */
  returns: { give: 'mutual' },
  /** What the sender has gathered from the peers that it trusts: their steps, the run's budget, and that the run is solved or over. */
  totals: { give: 'as strict' },
} as const satisfies Record<string, { give: Circle; get?: Circle }>

export type MessageKind = keyof typeof RIGHTS

/** A peer's decoded credential. `proved` is true if it proved that the peer has the run's secret. */
type KnownCredential = Credential & { readonly proved: boolean }

export class TrustedPeers {
  readonly scope: TrustScope
  readonly #remotes: RemotePeers
  /** Proved and unproved credentials are bounded separately, so that fake peers cannot evict trusted ones. */
  readonly #proved = new Map<PeerId, KnownCredential>()
  readonly #unproved = new Map<PeerId, KnownCredential>()
  readonly #listeners = new Set<() => void>()

  constructor(remotes: RemotePeers, scope: TrustScope) {
    this.#remotes = remotes
    this.scope = scope
  }

  /** True if peers are trusted without proof. */
  get all(): boolean {
    return this.scope === 'all'
  }

  /** Whether `peer` may send this kind of message to this peer (`give`), or receive it from this peer (`get`). */
  may<Kind extends MessageKind>(peer: PeerId, way: keyof (typeof RIGHTS)[Kind], kind: Kind): boolean {
    const circle = RIGHTS[kind][way] as Circle
    if (circle === 'as strict') return this.isMutual(peer) && (this.all || this.#trustOf(peer)?.trustsAll === false)
    if (circle === 'mutual') return this.isMutual(peer)
    return this.has(peer) || (circle === 'trusted if any' && this.scope === 'none')
  }

  has(peer: PeerId): boolean {
    return this.#proved.has(peer) || (this.all && !this.#hasNeverJoined(peer))
  }

  /** Whether `peer` is trusted and trusts this peer. That is assumed until a credential of `peer` says otherwise. */
  isMutual(peer: PeerId): boolean {
    return this.has(peer) && this.#unproved.get(peer)?.trustsAll !== false
  }

  /** Whether this peer is a guest. One that trusts all is still a guest if `source`, through which it joined, does not trust it. */
  isGuestOf(source: PeerId | undefined): boolean {
    return this.scope === 'none' || (source !== undefined && this.has(source) && !this.isMutual(source))
  }

  /** Whether another peer has proved the same secret as this one's. */
  get isSecretConfirmed(): boolean {
    return this.#proved.size > 0
  }

  /** The sorted ids of the other live, training peers with which trust is mutual. */
  alive(): readonly PeerId[] {
    return this.#remotes
      .partners()
      .flatMap(({ id }) => (this.isMutual(id) ? [id] : []))
      .sort()
  }

  /** The peer's display name, or null if it is untrusted or has not sent one. Names need not be unique. */
  nameOf(peer: PeerId): string | null {
    return this.may(peer, 'give', 'name') ? (this.#trustOf(peer)?.name ?? null) : null
  }

  /** The name that a peer has sent, whether or not it is trusted. */
  claimedNameOf(peer: PeerId): string | null {
    return this.#trustOf(peer)?.name ?? null
  }

  /**
   * Records a peer's credential, unless one from a later start (`incarnation`) of that peer is known, or one from the same start with the
   * same name. Returns whether it was new.
   */
  note(peer: PeerId, credentialState: KnownCredential): boolean {
    const last = this.#trustOf(peer)
    // A start that is refused writes no incarnation, so it may show a new name with the number of the start before it.
    const isRenamed = credentialState.incarnation === last?.incarnation && credentialState.name !== last.name
    if (credentialState.incarnation <= (last?.incarnation ?? -1) && !isRenamed) return false
    this.#proved.delete(peer)
    this.#unproved.delete(peer)
    const known = credentialState.proved ? this.#proved : this.#unproved
    known.set(peer, credentialState)
    if (known.size > MAX_REMOTE_PEERS) known.delete(known.keys().next().value!)
    this.changed()
    return true
  }

  /** Notifies the listeners that a peer has joined, left or sent a new credential. */
  changed(): void {
    for (const listener of this.#listeners) listener()
  }

  /** Called whenever `has`, `alive` or `nameOf` may answer differently; the returned function unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  #hasNeverJoined(peer: PeerId): boolean {
    const remote = this.#remotes.get(peer)
    return remote !== undefined && remote.joinFailure !== null && !remote.tookPart
  }

  #trustOf(peer: PeerId): KnownCredential | undefined {
    return this.#proved.get(peer) ?? this.#unproved.get(peer)
  }
}
