/**
 * Prevents samples from being counted twice when peers merge their running normaliser statistics (as in VecNormalize). Every peer reports
 * cumulative statistics over all its samples. Statistics that this peer inherited from another peer or from a checkpoint already include
 * some of those samples, so that part is subtracted from each report.
 */
import { pooled, sharedNoMoments, withCount, without } from '../../envs/wrappers/moments.ts'
import type { Normaliser, Snapshot } from '../../ports/replica.ts'
import type { RemotePeer } from '../membership/remote-peers.ts'
import { isOfCritic, type Model } from './statistics.ts'

/** One peer's samples in one normaliser. */
interface Account {
  /** The sender's samples that this peer's inherited statistics are assumed to include. */
  known: Normaliser
  /** The sender's latest report. */
  last: Normaliser
  /** The new samples that the sender had contributed before its statistics were reset, as happens when it rejoins. */
  earlier: Normaliser
}

export class NewSamples {
  readonly #model: Model
  #accounts = new WeakMap<RemotePeer, (Account | null)[]>()
  /** For each normaliser, the number of inherited samples that have not been ascribed to a peer. */
  #unclaimed: number[] = []

  constructor(model: Model) {
    this.#model = model
  }

  /** Call at the start, and whenever the replica has been replaced. */
  begin({ normalisers, ownNormalisers }: Pick<Snapshot, 'normalisers' | 'ownNormalisers'>): void {
    this.#accounts = new WeakMap()
    // `ownNormalisers` cover only this peer's own environments, so the rest of the count is inherited.
    this.#unclaimed = normalisers.map(({ count }, i) => count - ownNormalisers[i]!.count)
  }

  /**
   * Returns the statistics that `remote` has `reported`, minus the samples that this peer inherited. The critic's PopArt statistics cover
   * only the last few rollouts, and are returned unchanged.
   */
  of(remote: RemotePeer, reported: readonly Normaliser[]): readonly Normaliser[] {
    const accounts = this.#accounts.get(remote) ?? reported.map((): Account | null => null)
    this.#accounts.set(remote, accounts)
    return reported.map((now, i) => {
      if (isOfCritic(this.#model, i)) return now
      accounts[i] ??= this.#open(now, i)
      return added(accounts[i], now)
    })
  }

  #open(first: Normaliser, index: number): Account {
    const count = Math.min(first.count, this.#unclaimed[index] ?? 0)
    if (count > 0) this.#unclaimed[index]! -= count
    const none = sharedNoMoments(first.mean.length)
    return { known: count > 0 ? withCount(first, count) : none, last: none, earlier: none }
  }
}

/** Records the sender's report `now`, and returns the statistics of all its samples that this peer did not inherit. */
function added(account: Account, now: Normaliser): Normaliser {
  const size = now.mean.length
  // Only a large drop in the count means a reset, because a peer that resumes a recent checkpoint also loses a few samples.
  if (now.count < account.last.count / 2) {
    account.earlier = added(account, account.last)
    account.known = sharedNoMoments(size)
  }
  account.last = now.count > 0 ? now : sharedNoMoments(size)
  const fresh = without(now, account.known)
  const all = account.earlier.count > 0 ? pooled([account.earlier, fresh], size) : fresh
  return all.m2.every(Number.isFinite) ? all : sharedNoMoments(size)
}
