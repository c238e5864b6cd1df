/**
 * The `pairwise` strategy. Once per round, a peer proposes an exchange to the partner that the partner rule assigns; either both apply half
 * the difference, or neither does. If the partner is busy or absent, random others are tried. The same happens if it is slow, while the
 * exchange with it continues in the background. An exchange that both sides have applied preserves the swarm's mean exactly.
 *
 * `epoch` is the round number, and `view()` lists the live peers. A choice is `mutual` if the rule also assigns this peer to its partner.
 */
import { GRAPH_RULE, graphNamed, graphNeighbours } from '../../../../average/partners/graph.ts'
import { PAIR_RULES, randomPartner } from '../../../../average/partners.ts'
import type { PeerId } from '../../../../ports/network.ts'
import { Exchanges } from '../exchange/exchanges.ts'
import { FALLBACK_PARTNERS } from './limits.ts'
import type { Strategy, StrategyContext } from './strategy.ts'

export const pairwise: Strategy = {
  name: 'pairwise',
  rules: [...PAIR_RULES, GRAPH_RULE],
  start(context) {
    const exchanges = new Exchanges(context)
    exchanges.serve()
    return {
      async round({ partner, delivered }) {
        // Only a caller such as a simulation gives `partner` or `delivered`. `isMate` is true for a peer that needs no snapshots, such as a
        // member of this peer's group.
        if (partner !== undefined) {
          if (!context.isMate(partner)) await exchanges.propose(partner)
          return
        }
        const epoch = context.epoch()
        try {
          const lockStep = delivered !== undefined
          await propose(context, exchanges, lockStep)
        } finally {
          exchanges.turns.roundOver(epoch)
        }
      },
      counters: () => exchanges.counters(),
      ledger: () => exchanges.ledger(),
    }
  },
}

async function propose(context: StrategyContext, exchanges: Exchanges, lockStep: boolean): Promise<void> {
  const { network, random } = context
  const choice = context.partner()
  if (choice === null) return
  // A pair needs only one exchange per round. The peer that reaches the round first proposes it, or, if a simulation starts all peers'
  // rounds at once (lock step), the one with the lower id.
  if (choice.mutual && (lockStep ? choice.id < network.id : exchanges.turns.hasAnswered(choice.id, context.epoch()))) return
  const tried = new Set<PeerId>()
  for (let next: PeerId | null = choice.id; next !== null && tried.size <= FALLBACK_PARTNERS;) {
    if (context.isMate(next)) return
    tried.add(next)
    // `paired` peers wait for each other. `mayGoAside` lets an exchange with a slow partner continue in the background.
    const proposal = await exchanges.propose(next, { paired: choice.mutual && !lockStep && next === choice.id, mayGoAside: !lockStep })
    if (lockStep || !['busy', 'absent', 'slow'].includes(proposal)) return
    const graph = graphNamed(context.rule)
    const possible = graph === null ? context.view() : graphNeighbours(graph, context.view(), network.id)
    const others = possible.filter((id) => !tried.has(id))
    next = randomPartner(others, network.id, random)
  }
}
