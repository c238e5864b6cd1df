/**
 * Publishes and receives claims: gossiped reports of each trusted peer's candidates in a hyperparameter search (`members` in the code) and
 * their scores. A claim is never taken on trust; it only nominates a candidate for local evaluation. Reported hyperparameters are clamped
 * to the search space.
 *
 * A claim's `values` are hyperparameters. `trusted.may(id, 'give', kind)` asks whether that peer may send such data to this one.
 */
import { withinSpace } from '../../learn/search/space.ts'
import type { PeerId, Verdict } from '../../ports/network.ts'
import type { CandidateStatus, Copy, SearchStatus } from '../../ports/search.ts'
import type { SearchSpace } from '../../ports/search-space.ts'
import { KeyedGcra } from '../../util/gcra.ts'
import { CLAIMED_COPIES, type Claim, claimTopic, decodeClaim, encodeClaim, MAX_CLAIM_BYTES } from '../../wire/search/messages.ts'
import type { PeerContext } from '../membership/context.ts'
import { MAX_REMOTE_PEERS } from '../membership/limits.ts'
import { CLAIM_RATE, KEPT_COPIES, MAX_CLAIMANTS } from './limits.ts'

export class Claims {
  readonly #context: PeerContext
  readonly #space: SearchSpace
  readonly #heard = new Map<PeerId, Claim>()
  /** A rate limiter, whose `take` returns 0 within the limit, and otherwise the milliseconds to wait. */
  readonly #rate = new KeyedGcra(CLAIM_RATE, MAX_REMOTE_PEERS)
  /** The records of one candidate copying another, from this peer and the others, keyed so that duplicates collapse. */
  readonly #copies = new Map<string, Copy>()
  #ownCopies: readonly Copy[] = []
  #sequence = 0

  constructor(context: PeerContext, space: SearchSpace) {
    this.#context = context
    this.#space = space
  }

  /** Starts receiving claims. `onHeard` is called for each accepted claim, and must not block. */
  subscribe(onHeard: () => void): void {
    const { network, run } = this.#context
    network.subscribe(claimTopic(run.id), MAX_CLAIM_BYTES, (publisher, bytes) => {
      const verdict = this.#receive(publisher, bytes)
      if (verdict === 'accept') onHeard()
      return verdict
    })
  }

  async publish(members: readonly CandidateStatus[]): Promise<void> {
    const { network, run, incarnation } = this.#context
    await network.publish(claimTopic(run.id), encodeClaim({ incarnation, sequence: this.#sequence++, members, copies: this.#ownCopies }))
  }

  /** Records that one of this peer's candidates has copied the weights and hyperparameters of another candidate. */
  copied(copy: Copy): void {
    this.#ownCopies = [...this.#ownCopies, copy].slice(-CLAIMED_COPIES)
    this.#note(copy)
  }

  /** The other live peers whose candidates belong to the population. */
  peers(): readonly PeerId[] {
    const { remotes, trusted } = this.#context
    return remotes.partners().flatMap(({ id }) => (trusted.may(id, 'give', 'member') ? [id] : []))
  }

  members(): SearchStatus['members'] {
    return this.peers().flatMap((peer) => this.#heard.get(peer)?.members.map((member) => ({ ...member, peer })) ?? [])
  }

  copies(): readonly Copy[] {
    return [...this.#copies.values()]
  }

  #receive(publisher: PeerId, bytes: Uint8Array): Verdict {
    const { network, clock, remotes, trusted, refuse } = this.#context
    if (publisher === network.id) return 'ignore'
    if (this.#rate.take(publisher, clock.now()) > 0) return 'excess'
    let claim: Claim
    try {
      claim = decodeClaim(bytes)
    } catch {
      refuse(publisher, 'bad_search')
      return 'reject'
    }
    // An untrusted peer's claim is still forwarded, because other peers may trust it.
    if (!trusted.may(publisher, 'give', 'member')) return 'accept'
    const before = this.#heard.get(publisher)
    // Ignore an old claim. `incarnation` rises at each restart of the sender, and `sequence` with each of its claims.
    if (before !== undefined && (claim.incarnation - before.incarnation || claim.sequence - before.sequence) <= 0) return 'ignore'
    if (before === undefined && this.#heard.size >= MAX_CLAIMANTS) {
      for (const id of this.#heard.keys()) if (remotes.get(id)?.state !== 'alive') this.#heard.delete(id)
      if (this.#heard.size >= MAX_CLAIMANTS) return 'accept'
    }
    const within = (values: Copy['values']) => withinSpace(this.#space, values)
    this.#heard.set(publisher, {
      ...claim,
      copies: [],
      members: claim.members.map((member) => ({ ...member, values: within(member.values) })),
    })
    for (const copy of claim.copies)
      this.#note({ ...copy, peer: publisher, oldValues: within(copy.oldValues), values: within(copy.values) })
    return 'accept'
  }

  #note(copy: Copy): void {
    this.#copies.set([copy.peer, copy.member, copy.steps, ...Object.values(copy.values)].join(' '), copy)
    if (this.#copies.size > KEPT_COPIES) this.#copies.delete(this.#copies.keys().next().value!)
  }
}
