/** The strategy push-sum, which few runs have: a tab loads it when its run needs it. */
import { GRAPH_RULE } from '../../../average/partners/graph.ts'
import { PAIR_RULES } from '../../../average/partners.ts'
import type { Strategy } from '../../../peer/averaging/strategies/strategy.ts'

let own: Strategy

export const pushSum: Strategy = { name: 'push-sum', rules: [...PAIR_RULES, GRAPH_RULE], start: (context) => own.start(context) }

export async function fetchPushSum(): Promise<void> {
  own = (await import('../../../peer/averaging/strategies/push-sum.ts')).pushSum
}
