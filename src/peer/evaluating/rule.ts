/** Compares a policy with the user's own rule, on the same episodes. */
import type { RuleComparison } from '../../ports/summary.ts'
import type { Patience } from './contest.ts'
import type { PolicyContest } from './policy-contest.ts'
import type { Player } from './referee.ts'
import { errorOf, isGain, sampleOf } from './verdict.ts'

/** Plays further rounds until one side has won, while `mayGoOn` allows. `name` is the rule's. */
export async function comparedWithRule(contest: PolicyContest, own: Player, name: string, mayGoOn: Patience): Promise<RuleComparison> {
  let rounds = 1
  await contest.wins(own, 'rule', (standing) => {
    const goesOn = standing.state !== 'won' && mayGoOn(standing)
    if (goesOn) rounds = standing.rounds + 1
    return goesOn
  })
  const [ofOwn, ofRule] = [(await contest.played(own, rounds)).outcomes, (await contest.played('rule', rounds)).outcomes]
  const pairs = ofOwn.flatMap((ours, episode) => (ours && ofRule[episode] ? [[ours.value, ofRule[episode].value] as const] : []))
  const gains = pairs.map(([ours, theirs]) => ours - theirs)
  const gain = sampleOf(gains)
  const verdict = isGain(gains) ? 'better' : isGain(gains.map((one) => -one)) ? 'worse' : 'unclear'
  const { mean } = sampleOf(pairs.map(([, theirs]) => theirs))
  return { name, mean, difference: gain.mean, error: errorOf(gain), episodes: gain.count, verdict }
}
