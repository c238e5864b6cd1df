/**
 * The `server` strategy, a parameter-server baseline for comparisons. Once per round, each peer makes an exchange with one designated peer,
 * and with no other. The server handles one exchange at a time; a peer that gets `busy` retries shortly afterwards.
 */
import type { PeerId } from '../../../../ports/network.ts'
import { Exchanges } from '../exchange/exchanges.ts'
import { SERVER_ATTEMPTS, SERVER_RETRY_MS } from './limits.ts'
import type { Strategy, StrategyContext } from './strategy.ts'

export const server: Strategy = {
  name: 'server',
  rules: 'a peer',
  start(context) {
    const exchanges = new Exchanges(context)
    exchanges.serve()
    return {
      // With `rules: 'a peer'`, `context.rule` is the server's peer id.
      async round({ partner = context.rule }) {
        if (partner !== context.network.id) await propose(context, exchanges, partner)
      },
      counters: () => exchanges.counters(),
      ledger: () => exchanges.ledger(),
    }
  },
}

async function propose({ clock, random, signal }: StrategyContext, exchanges: Exchanges, partner: PeerId): Promise<void> {
  for (let attempt = 0; attempt < SERVER_ATTEMPTS; attempt++) {
    if ((await exchanges.propose(partner)) !== 'busy') return
    await clock.sleep(SERVER_RETRY_MS * (0.5 + random.uniform()), signal)
  }
}
