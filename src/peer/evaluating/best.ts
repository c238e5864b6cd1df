/**
 * Chooses a peer's best policy. The best policy so far (the holder) and a newer one (the challenger) play the same new episodes, so a lucky
 * stored score decides nothing. During training the challenger must be significantly better, because replacing the holder at every tie
 * would follow a slow decline in return. At the end of the run, the final policy is kept unless the holder is significantly better.
 *
 * `mayGoOn` says whether there is time for another round of episodes.
 */
import type { Evaluated } from '../../store/checkpoint-file.ts'
import type { Patience } from './contest.ts'
import type { Policy, PolicyContest } from './referee.ts'

/** Persistent storage for the best policy. Neither method rejects. */
export interface BestStore {
  loadBest(): Promise<Policy | null>
  saveBest(policy: Policy, evaluation: Evaluated): Promise<void>
}

export class BestPolicy {
  readonly #store: BestStore
  #holder: Policy | null = null

  constructor(store: BestStore) {
    this.#store = store
  }

  /**
   * Makes `challenger` the best policy if it beats the best one so far, or has the same return in every episode. `challenger` must have
   * played the first round of `contest`.
   */
  async challenge(challenger: Policy, contest: PolicyContest, mayGoOn: Patience): Promise<void> {
    const holder = await this.#rivalOf(challenger)
    const takesOver = holder === challenger || (await contest.wins(challenger, holder, mayGoOn)) || playedAlike(contest, challenger, holder)
    if (takesOver || this.#holder === null) await this.#keep(takesOver ? challenger : holder, contest, {})
  }

  /**
   * Compares the run's final policy, `last`, with the best one so far, and stores and returns the winner. `last` must have played the first
   * round of `contest`.
   */
  async settle(last: Policy, contest: PolicyContest, mayGoOn: Patience): Promise<Policy> {
    const holder = await this.#rivalOf(last)
    const winner = (await contest.wins(holder, last, mayGoOn)) ? holder : last
    await this.#keep(winner, contest, { lastVersion: last.replica.version })
    return winner
  }

  /** The best policy so far. Returns `policy` itself if there is no best policy yet, or if both have the same weights. */
  async #rivalOf(policy: Policy): Promise<Policy> {
    const holder = this.#holder ?? (await this.#store.loadBest())
    const { parameters } = policy.replica
    return holder === null || holder.replica.parameters.every((value, i) => value === parameters[i]) ? policy : holder
  }

  /** Stores `policy` as the best. `lastVersion` is the update count of the run's final policy, once the two have been compared. */
  async #keep(policy: Policy, contest: PolicyContest, settled: Pick<Evaluated, 'lastVersion'>): Promise<void> {
    const episodes = contest.outcomesOf(policy).length
    if (episodes === 0) return
    this.#holder = policy
    await this.#store.saveBest(policy, { mean: contest.meanOf(policy), episodes, ...settled })
  }
}

function playedAlike(contest: PolicyContest, a: Policy, b: Policy): boolean {
  const others = contest.outcomesOf(b)
  return contest.outcomesOf(a).every(({ value }, episode) => value === others[episode]?.value)
}
