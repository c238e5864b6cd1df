/**
 * The one rule by which a run chooses among its policies: during training, at its end, and when its data folder is loaded.
 *
 * A policy outranks another if its returns on the same episodes are significantly higher. But training also counts what follows a time
 * limit, and so may learn to pay within an episode for a reward after it. A later policy therefore outranks an earlier one, whatever their
 * returns, if it is ahead once that continuation is counted for both (continuation.ts).
 */
import { resolveHyperparameters } from '../../learn/hyperparameters.ts'
import type { Replica } from '../../ports/replica.ts'
import { errorOf, sampleOf } from '../../util/statistics.ts'
import type { Manifest } from '../../wire/manifest.ts'
import type { Patience } from './contest.ts'
import { gainsWithContinuation } from './continuation.ts'
import { CONTINUATION } from './limits.ts'
import type { PolicyContest } from './policy-contest.ts'
import type { Player } from './referee.ts'
import { isGain } from './verdict.ts'

export interface Ranked extends Player {
  readonly replica: Player['replica'] & Pick<Replica, 'version'>
}

/** What the rule needs to know of the run. */
export interface Task {
  /** Training's discount factor. */
  readonly gamma: number
  /** True if no training episode has ended. Episodes that were cut at the step limit are then compared by their returns so far. */
  readonly isEndless: boolean
}

/** The discount factor of a run whose episodes are truncated. It is 1 for an algorithm that has none. */
export function gammaOf({ algorithm }: Pick<Manifest, 'algorithm'>): number {
  const { gamma, endlessGamma } = resolveHyperparameters(algorithm.id, algorithm.hyperparameters)
  return Number(endlessGamma ?? gamma ?? 1)
}

/** Plays further rounds as needed, while `mayGoOn` allows. */
export async function outranks(contest: PolicyContest, own: Ranked, rival: Ranked, task: Task, mayGoOn: Patience): Promise<boolean> {
  const wins = await contest.wins(own, rival, mayGoOn, task.isEndless)
  return wins ? !(await paysOffLater(contest, rival, own, task, mayGoOn)) : paysOffLater(contest, own, rival, task, mayGoOn)
}

/**
 * Whether `own` has trained at least as long as `rival`, leaves the task in significantly better states at the time limit, and is ahead
 * once those states are counted.
 */
export async function paysOffLater(
  contest: PolicyContest,
  own: Ranked,
  rival: Ranked,
  { gamma }: Task,
  mayGoOn: Patience,
): Promise<boolean> {
  if (own === rival || own.replica.version < rival.replica.version) return false
  for (let rounds = Math.max(1, contest.sharedRounds(own, rival)); ; rounds++) {
    const [ofOwn, ofRival] = [await contest.played(own, rounds), await contest.played(rival, rounds)]
    const gains = gainsWithContinuation(ofOwn.outcomes, ofRival.outcomes, gamma)
    const [later, total] = [gains.map(({ beyond }) => beyond), sampleOf(gains.map(({ within, beyond }) => within + beyond))]
    if (!(total.mean > 0 && sampleOf(later).mean > 0)) return false
    if (isGain(later) && total.mean > errorOf(total)) return true
    const [episodes, nextMs] = [ofOwn.outcomes.length, ofOwn.ms + ofRival.ms]
    if (episodes >= CONTINUATION.episodes || !mayGoOn({ state: 'leads', rounds, episodes, nextMs })) return false
  }
}
