/**
 * Which other peers this one trusts, and what they are called. A peer is trusted once it has proved the run's secret, and every peer is where all
 * are known (swarm key, allow-list, loopback, `--trust`). The scores of trust.ts are another matter: they count an author's refused messages.
 */
import type { PeerId } from '../../ports/network.ts'
import type { Authors } from './authors.ts'
import { MAX_AUTHORS } from './limits.ts'

/** What a peer has shown of itself. */
interface Standing {
  /** Whether it has proved the run's secret. */
  readonly proved: boolean
  readonly name: string | null
}

export class TrustedPeers {
  /** Every peer is trusted, whatever it proves. */
  readonly all: boolean
  readonly #authors: Authors
  readonly #known = new Map<PeerId, Standing>()
  readonly #listeners = new Set<() => void>()

  constructor(authors: Authors, all: boolean) {
    this.#authors = authors
    this.all = all
  }

  has(peer: PeerId): boolean {
    return this.all || this.#known.get(peer)?.proved === true
  }

  /** The trusted others that are alive and learn, sorted by id. */
  alive(): readonly PeerId[] {
    return this.#authors
      .partners()
      .flatMap(({ id }) => (this.has(id) ? [id] : []))
      .sort()
  }

  /** null: it is not trusted, or has not given one. Two peers may give the same. */
  nameOf(peer: PeerId): string | null {
    return this.has(peer) ? (this.#known.get(peer)?.name ?? null) : null
  }

  /** Replaces what `peer` has shown before. */
  note(peer: PeerId, standing: Standing): void {
    const before = this.#known.get(peer)
    this.#known.delete(peer)
    this.#known.set(peer, standing)
    if (this.#known.size > MAX_AUTHORS) this.#known.delete(this.#known.keys().next().value!)
    if (before?.proved !== standing.proved || before.name !== standing.name) this.changed()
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
}
