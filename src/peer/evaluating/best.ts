/**
 * Chooses a peer's best policy. The best policy so far (the holder) and a newer one (the challenger) play the same new episodes, so a lucky
 * stored score decides nothing. During training the challenger must be significantly better, because replacing the holder at every tie
 * would follow a slow decline in return. At the end of the run, the final policy is kept unless the holder is significantly better.
 * ranking.ts says what is better. A trained policy that this peer began with is the first holder, and competes again at the end.
 *
 * `mayGoOn` says whether there is time for another round of episodes.
 */
import { count, mean } from '../../observe/format.ts'
import type { Evaluated } from '../../store/checkpoint-file.ts'
import type { Score, Verdict } from './baselines.ts'
import type { Patience } from './contest.ts'
import { FALL } from './limits.ts'
import type { PolicyContest } from './policy-contest.ts'
import { outranks, type Task } from './ranking.ts'
import type { Policy } from './referee.ts'

/** Persistent storage for the best policy. No method rejects. */
export interface BestStore {
  loadBest(): Promise<Policy | null>
  saveBest(policy: Policy, evaluation: Evaluated): Promise<void>
  /** The starting policy that no final evaluation has compared yet, which may be that of an earlier process. */
  loadStart(): Promise<Policy | null>
  dropStart(): Promise<void>
}

/** The mean returns of the best and the latest policy. `steps` are this peer's when it had the best one. */
export interface Fall {
  readonly steps: number
  readonly best: number
  readonly latest: number
}

export class BestPolicy {
  /** Null unless the latest policy is clearly worse than the best. */
  fall: Fall | null = null
  readonly #store: BestStore
  readonly #task: () => Task
  readonly #randomMean: () => number | undefined
  #holder: Policy | null = null
  /** The policies in a row that were clearly worse. */
  #fallen = 0

  /** `randomMean` gives the return of random actions, if it is known. */
  constructor(store: BestStore, task: () => Task, randomMean: () => number | undefined = () => undefined) {
    this.#task = task
    this.#store = store
    this.#randomMean = randomMean
  }

  /**
   * Makes `challenger` the best policy if it beats the best one so far, or has the same return in every episode. `challenger` must have
   * played the first round of `contest`.
   */
  async challenge(challenger: Policy, contest: PolicyContest, mayGoOn: Patience): Promise<void> {
    const found = this.#holder ?? (await this.#store.loadBest()) ?? (await this.#store.loadStart())
    const holder = found === null || haveSameWeights(found, challenger) ? challenger : found
    const wins = await outranks(contest, challenger, holder, this.#task(), mayGoOn)
    const takesOver = holder === challenger || wins || playedAlike(contest, challenger, holder)
    const hadFallen = this.fall !== null
    const isBeaten = !takesOver && (await outranks(contest, holder, challenger, this.#task(), () => false))
    const fall = isBeaten ? this.#fallOf(challenger, holder, contest, FALL.inTraining) : null
    this.#fallen = fall === null ? 0 : this.#fallen + 1
    this.fall = this.#fallen >= FALL.evaluations ? fall : null
    if (takesOver || this.#holder === null || hadFallen !== (this.fall !== null))
      await this.#keep(takesOver ? challenger : holder, contest, {})
  }

  /**
   * Compares the run's final policy, `last`, with the best one so far and with the one that this peer began with (`start`), and stores
   * and returns the winner. `last` must have played the first round of `contest`. Each comparison gets its own `patience`.
   */
  async settle(last: Policy, start: Policy | null, contest: PolicyContest, patience: () => Patience): Promise<Policy> {
    const found = [last, start, this.#holder ?? (await this.#store.loadBest()), await this.#store.loadStart()].filter((one) => one !== null)
    const rivals = found.filter((one, i) => found.findIndex((other) => haveSameWeights(one, other)) === i).slice(1)
    let winner = last
    // The later policy plays first, and so wins a tie.
    for (const rival of rivals.sort((a, b) => b.replica.version - a.replica.version))
      if (await outranks(contest, rival, winner, this.#task(), patience())) winner = rival
    this.fall = winner === last ? null : this.#fallOf(last, winner, contest, FALL.atEnd)
    await this.#keep(winner, contest, { lastVersion: last.replica.version })
    await this.#store.dropStart()
    return winner
  }

  /**
   * Stores the winner of `settle` again, with the return that the summary gives it, and with the way of taking actions that the baselines
   * have shown it to need.
   */
  async keepAsJudged(winner: Policy, last: Policy, { baselines, needsSampling, greedy, sampled }: Verdict): Promise<void> {
    // Without the baselines, a verdict is about greedy actions alone.
    if (baselines === null && winner.samples) return
    const policy: Policy = { replica: winner.replica, steps: winner.steps, ...(needsSampling && { samples: true }) }
    await this.#save(policy, needsSampling ? sampled! : greedy, { lastVersion: last.replica.version })
  }

  /** For a `latest` policy that `holder` has beaten. Without a baseline, the loss is compared with the size of the return. */
  #fallOf(latest: Policy, holder: Policy, contest: PolicyContest, share: number): Fall | null {
    const fall = { steps: holder.steps, best: contest.meanOf(holder), latest: contest.meanOf(latest) }
    const gained = Math.abs(fall.best - (this.#randomMean() ?? 0))
    return fall.best - fall.latest > share * gained ? fall : null
  }

  /** Stores `policy` as the best. `lastVersion` is the update count of the run's final policy, once the two have been compared. */
  #keep(policy: Policy, contest: PolicyContest, settled: Pick<Evaluated, 'lastVersion'>): Promise<void> {
    return this.#save(policy, { mean: contest.meanOf(policy), count: contest.outcomesOf(policy).length }, settled)
  }

  async #save(
    policy: Policy,
    { mean, count: episodes }: Pick<Score, 'mean' | 'count'>,
    settled: Pick<Evaluated, 'lastVersion'>,
  ): Promise<void> {
    if (episodes === 0) return
    this.#holder = policy
    await this.#store.saveBest(policy, { mean, episodes, ...settled, ...(this.fall && { hasFallen: true }) })
  }
}

interface FallWarning {
  readonly code: 'policy_fell'
  readonly message: string
}

export function fallWarning({ steps, best, latest }: Fall): FallWarning {
  const message = `The policy has become clearly worse since step ${count(steps)}: it returns ${mean(latest)}, where the policy of that step returns ${mean(best)}. The better one is kept as the best policy. If the return does not recover, look for a change in the environment, or lower the learning rate.`
  return { code: 'policy_fell', message }
}

export function haveSameWeights(a: Policy, b: Policy): boolean {
  return a === b || a.replica.parameters.every((value, i) => value === b.replica.parameters[i])
}

function playedAlike(contest: PolicyContest, a: Policy, b: Policy): boolean {
  const others = contest.outcomesOf(b)
  return contest.outcomesOf(a).every(({ value }, episode) => value === others[episode]?.value)
}
