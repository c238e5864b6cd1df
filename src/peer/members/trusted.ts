/**
 * Which other peers this one trusts, and what they are called. A peer is trusted once it has proved the run's secret (credentials.ts), and every peer
 * is where all are known (swarm key, allow-list, loopback, `--trust`). The scores of trust.ts are another matter: they count refused messages.
 */
import type { TrustScope } from '../../observe/events.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Credential } from '../../wire/credential.ts'
import type { Authors } from './authors.ts'
import { MAX_AUTHORS } from './limits.ts'

/** What a peer has shown of itself. `proved`: that it has the run's secret. */
type Standing = Credential & { readonly proved: boolean }

export class TrustedPeers {
  readonly scope: TrustScope
  readonly #authors: Authors
  /** Two maps with a bound each, so that invented peers push out no trusted one. */
  readonly #proved = new Map<PeerId, Standing>()
  readonly #unproved = new Map<PeerId, Standing>()
  readonly #listeners = new Set<() => void>()

  constructor(authors: Authors, scope: TrustScope) {
    this.#authors = authors
    this.scope = scope
  }

  /** Every peer is trusted, whatever it proves. */
  get all(): boolean {
    return this.scope === 'all'
  }

  has(peer: PeerId): boolean {
    return this.all || this.#proved.has(peer)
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
    return this.has(peer) ? (this.#standingOf(peer)?.name ?? null) : null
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

  #standingOf(peer: PeerId): Standing | undefined {
    return this.#proved.get(peer) ?? this.#unproved.get(peer)
  }
}
