/** Compares a policy with the user's own rule, on the same episodes. */
import type { RuleComparison } from '../../ports/summary.ts'
import { errorOf, sampleOf } from '../../util/statistics.ts'
import type { Patience, Round } from './contest.ts'
import { CONTEST } from './limits.ts'
import type { PolicyContest } from './policy-contest.ts'
import type { Player } from './referee.ts'
import { isGain } from './verdict.ts'

/**
 * Plays further rounds while `mayGoOn` allows, until one side has won and the rule has played all the episodes that the policy has. `name`
 * is the rule's.
 */
export async function comparedWithRule(contest: PolicyContest, own: Player, name: string, mayGoOn: Patience): Promise<RuleComparison> {
  for (let rounds = 1; ; rounds++) {
    const [ofOwn, ofRule] = [await contest.played(own, rounds), await contest.played('rule', rounds)]
    const comparison = { name, ...pairedDifference(ofOwn.outcomes, ofRule.outcomes) }
    const [isKnown, isDecided, episodes] = [contest.knows(own, rounds), comparison.verdict !== 'unclear', ofOwn.outcomes.length]
    const state = isDecided ? 'won' : 'leads'
    const isWanted = isKnown || (!isDecided && episodes < CONTEST.leads)
    if (!isWanted || !mayGoOn({ state, rounds, episodes, nextMs: ofRule.ms + (isKnown ? 0 : ofOwn.ms) })) return comparison
  }
}

/** Compares the returns `own` with those of `rule`, or of any other player, episode by episode. */
export function pairedDifference(own: Round['outcomes'], rule: Round['outcomes']): Omit<RuleComparison, 'name'> {
  const pairs = own.flatMap((ours, episode) => (ours && rule[episode] ? [[ours.value, rule[episode].value] as const] : []))
  const gains = pairs.map(([ours, theirs]) => ours - theirs)
  const gain = sampleOf(gains)
  const verdict = isGain(gains) ? 'better' : isGain(gains.map((one) => -one)) ? 'worse' : 'unclear'
  return {
    mean: sampleOf(pairs.map(([, theirs]) => theirs)).mean,
    difference: gain.mean,
    error: errorOf(gain),
    episodes: gain.count,
    verdict,
  }
}
