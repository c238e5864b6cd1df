/** Measures what a policy has gained over the one that training began with, on the same episodes. */
import type { StartComparison } from '../../ports/summary.ts'
import type { Patience } from './contest.ts'
import type { PolicyContest } from './policy-contest.ts'
import { outranks, type Ranked, type Task } from './ranking.ts'
import type { Policy } from './referee.ts'
import { pairedDifference } from './rule.ts'

/**
 * If `policy` is `start` itself, it has been kept because training made it worse. Any other policy that `isBest` has already withstood
 * `start`, and is not called worse.
 */
export async function comparedWithStart(
  contest: PolicyContest,
  policy: Ranked,
  start: Ranked & Pick<Policy, 'steps'>,
  isBest: boolean,
  task: Task,
  mayGoOn: Patience,
): Promise<StartComparison> {
  const isKept = policy === start
  const isWorse = isKept || (!isBest && (await outranks(contest, start, policy, task, mayGoOn)))
  const verdict = isWorse ? 'worse' : (await outranks(contest, policy, start, task, mayGoOn)) ? 'better' : 'unclear'
  // A wide gap is decided by few episodes, so the figure also gets the policy's other episodes while they are cheap.
  for (let rounds = contest.sharedRounds(policy, start); ; rounds++) {
    const [ofPolicy, ofStart] = [await contest.played(policy, rounds), await contest.played(start, rounds)]
    if (contest.knows(policy, rounds) && mayGoOn({ state: 'won', rounds, episodes: ofStart.outcomes.length, nextMs: ofStart.ms })) continue
    const { mean, difference, error, episodes } = pairedDifference(ofPolicy.outcomes, ofStart.outcomes)
    return { steps: start.steps, mean, gain: difference, error, episodes, verdict, isKept }
  }
}
