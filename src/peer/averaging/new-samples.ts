/**
 * Finds what a peer's normaliser statistics add to this replica's. A peer always reports all its samples. The replica keeps the statistics
 * that it inherited, adopted or resumed, and those hold the earlier samples of the other peers, which must not count twice.
 */
import { noMoments, pooled, withCount, without } from '../../envs/wrappers/moments.ts'
import type { Normaliser, Snapshot } from '../../ports/replica.ts'
import type { Author } from '../membership/authors.ts'
import { isOfCritic, type Model } from './statistics.ts'

/** One peer's samples in one normaliser. */
interface Account {
  /** The samples that the kept statistics are taken to hold. */
  known: Normaliser
  last: Normaliser
  /** The new samples from before the peer lost its own, as it does when it joins again. */
  earlier: Normaliser
}

export class NewSamples {
  readonly #model: Model
  #accounts = new WeakMap<Author, Account[]>()
  /** For each normaliser, the number of kept samples that have not been ascribed to a peer. */
  #unclaimed: number[] = []

  constructor(model: Model) {
    this.#model = model
  }

  /** Call at the start, and whenever the replica has been replaced. */
  begin({ normalisers, ownNormalisers }: Pick<Snapshot, 'normalisers' | 'ownNormalisers'>): void {
    this.#accounts = new WeakMap()
    this.#unclaimed = normalisers.map(({ count }, i) => count - ownNormalisers[i]!.count)
  }

  /** The critic's statistics are about the last few rollouts only, and are returned as they are. */
  of(author: Author, reported: readonly Normaliser[]): readonly Normaliser[] {
    const accounts = this.#accounts.get(author) ?? reported.map((first, i) => this.#open(first, i))
    this.#accounts.set(author, accounts)
    return reported.map((now, i) => (isOfCritic(this.#model, i) ? now : added(accounts[i]!, now)))
  }

  #open(first: Normaliser, index: number): Account {
    const count = Math.min(first.count, this.#unclaimed[index] ?? 0)
    if (count > 0) this.#unclaimed[index]! -= count
    return { known: withCount(first, count), last: first, earlier: noMoments(first.mean.length) }
  }
}

function added(account: Account, now: Normaliser): Normaliser {
  const size = now.mean.length
  // A peer that resumes a recent checkpoint loses only a few samples.
  if (now.count < account.last.count / 2) {
    account.earlier = added(account, account.last)
    account.known = noMoments(size)
  }
  account.last = now
  const all = pooled([account.earlier, without(now, account.known)], size)
  return all.m2.every(Number.isFinite) ? all : noMoments(size)
}
