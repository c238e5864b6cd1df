/**
 * The one place that answers "may this peer give, or get, this kind of message?". A peer is trusted once it has proved the run's secret
 * (credentials.ts), or without a proof where joining/own-trust.ts grants that. The scores of trust.ts are another matter: they count refused messages.
 */

import { pooling } from '../../cooperation/manifest.ts'
import type { TrustScope } from '../../observe/events.ts'
import type { Network, PeerId } from '../../ports/network.ts'
import { isLoopback } from '../../util/addresses/address.ts'
import type { Credential } from '../../wire/credential.ts'
import type { RunManifest } from '../../wire/manifest.ts'
import type { Authors } from './authors.ts'
import { MAX_AUTHORS } from './limits.ts'

/** Who is trusted without a proof: all peers, none, or all but those that are connected from another machine. */
export type Granted = boolean | 'loopback'

/** A peer without the secret can only have joined a run that always shares rollouts by trusting all, so it still does when it resumes. */
export function trustScope(manifest: RunManifest, trustsAll: boolean, hasSecret: boolean): TrustScope {
  if (trustsAll) return 'all'
  if (hasSecret) return 'invited'
  return pooling(manifest) === 'always' ? 'all' : 'none'
}

/** `mutual`: trusted peers that trust this one too. `trusted if any`: anybody, where this peer can trust nobody. */
type Circle = 'trusted' | 'mutual' | 'trusted if any'

/**
 * Who may give each kind of message to this peer, and who may get it. What joining and averaging need is open to every admitted peer and not
 * listed: the manifest, a copy of this peer's replica, heartbeats, credentials and parameter frames.
 */
export const RIGHTS = {
  /** Replaces this peer's own. */
  replica: { give: 'trusted' },
  /** The same where the user asked for it, by `join` or `--observe`. */
  'requested replica': { give: 'trusted if any' },
  /** Rollouts and transitions, sampled or pooled. */
  experience: { give: 'mutual', get: 'trusted' },
  /** To a round with a common start. */
  contribution: { give: 'mutual', get: 'mutual' },
  /** Any message of gradient averaging. */
  gradient: { give: 'mutual', get: 'mutual' },
  /** The best one of a peer. */
  policy: { give: 'mutual', get: 'trusted' },
  /** Of a search: its claimed scores, its state, and a place for it. */
  member: { give: 'mutual', get: 'trusted' },
  name: { give: 'trusted' },
} as const satisfies Record<string, { give: Circle; get?: Circle }>

export type MessageKind = keyof typeof RIGHTS

/** What a peer has shown of itself. `proved`: that it has the run's secret. */
type Standing = Credential & { readonly proved: boolean }

export class TrustedPeers {
  readonly scope: TrustScope
  readonly #authors: Authors
  readonly #loopbackOf: Pick<Network, 'peers'> | null
  /** Two maps with a bound each, so that invented peers push out no trusted one. */
  readonly #proved = new Map<PeerId, Standing>()
  readonly #unproved = new Map<PeerId, Standing>()
  readonly #listeners = new Set<() => void>()

  /** With `loopbackOf`, the scope `all` leaves out the peers that this network reaches on other machines. */
  constructor(authors: Authors, scope: TrustScope, loopbackOf: Pick<Network, 'peers'> | null = null) {
    this.#loopbackOf = loopbackOf
    this.#authors = authors
    this.scope = scope
  }

  /** Every peer is trusted, whatever it proves. */
  get all(): boolean {
    return this.scope === 'all'
  }

  may<Kind extends MessageKind>(peer: PeerId, way: keyof (typeof RIGHTS)[Kind], kind: Kind): boolean {
    const circle = RIGHTS[kind][way] as Circle
    if (circle === 'mutual') return this.isMutual(peer)
    return this.has(peer) || (circle === 'trusted if any' && this.scope === 'none')
  }

  has(peer: PeerId): boolean {
    return this.#proved.has(peer) || (this.all && !this.#isElsewhere(peer))
  }

  /** It is trusted, and trusts this peer as far as is known: a released peer does not say. */
  isMutual(peer: PeerId): boolean {
    return this.has(peer) && this.#unproved.get(peer)?.trustsAll !== false
  }

  /** Whether another peer has proved the same secret as this one's. */
  get isSecretConfirmed(): boolean {
    return this.#proved.size > 0
  }

  /** The others that are alive and learn, and with which trust is mutual; sorted by id. */
  alive(): readonly PeerId[] {
    return this.#authors
      .partners()
      .flatMap(({ id }) => (this.isMutual(id) ? [id] : []))
      .sort()
  }

  /** null: it is not trusted, or has not given one. Two peers may give the same. */
  nameOf(peer: PeerId): string | null {
    return this.may(peer, 'give', 'name') ? (this.#standingOf(peer)?.name ?? null) : null
  }

  /** Keeps what `peer` shows in its newest incarnation; returns whether that is news. */
  note(peer: PeerId, standing: Standing): boolean {
    if (standing.incarnation <= (this.#standingOf(peer)?.incarnation ?? -1)) return false
    this.#proved.delete(peer)
    this.#unproved.delete(peer)
    const known = standing.proved ? this.#proved : this.#unproved
    known.set(peer, standing)
    if (known.size > MAX_AUTHORS) known.delete(known.keys().next().value!)
    this.changed()
    return true
  }

  /** Tells the listeners that a peer came, went, or showed something new. */
  changed(): void {
    for (const listener of this.#listeners) listener()
  }

  /** Called whenever `has`, `alive` or `nameOf` may answer differently; the returned function unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  #isElsewhere(peer: PeerId): boolean {
    const { observed, relayed } = this.#loopbackOf?.peers().find(({ id }) => id === peer) ?? {}
    return relayed === true || (observed !== undefined && !isLoopback(observed))
  }

  #standingOf(peer: PeerId): Standing | undefined {
    return this.#proved.get(peer) ?? this.#unproved.get(peer)
  }
}
