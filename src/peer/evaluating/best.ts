/**
 * Chooses a peer's best policy. The holder and its challenger play the same fresh episodes, so no stored score decides anything. During
 * training the challenger must win beyond noise, because a holder that gave way at every tie would follow a slow decline. Against the last
 * policy, the holder must win beyond noise.
 */
import type { Evaluated } from '../../store/checkpoint-file.ts'
import type { Patience } from './contest.ts'
import type { Policy, PolicyContest } from './referee.ts'

/** Where the best policy outlives the process. Neither method rejects. */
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

  /** `challenger` has played the first round of `contest`. It also takes over if the two had the same return in every episode. */
  async challenge(challenger: Policy, contest: PolicyContest, mayGoOn: Patience): Promise<void> {
    const holder = await this.#rivalOf(challenger)
    const takesOver = holder === challenger || (await contest.wins(challenger, holder, mayGoOn)) || playedAlike(contest, challenger, holder)
    if (takesOver || this.#holder === null) await this.#keep(takesOver ? challenger : holder, contest, {})
  }

  /** Gives the last policy its turn, and returns the winner. `last` has played the first round of `contest`. */
  async settle(last: Policy, contest: PolicyContest, mayGoOn: Patience): Promise<Policy> {
    const holder = await this.#rivalOf(last)
    const winner = (await contest.wins(holder, last, mayGoOn)) ? holder : last
    await this.#keep(winner, contest, { lastVersion: last.replica.version })
    return winner
  }

  /** The holder, or `policy` itself if there is none or the holder has the same weights. */
  async #rivalOf(policy: Policy): Promise<Policy> {
    const holder = this.#holder ?? (await this.#store.loadBest())
    const { parameters } = policy.replica
    return holder === null || holder.replica.parameters.every((value, i) => value === parameters[i]) ? policy : holder
  }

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
