/** Exchanges between two peers, which runs of small models never have: a tab loads them when its run needs them. */
import type { Exchanges as Own } from '../../../peer/averaging/exchange/exchanges.ts'

export let Exchanges: typeof Own

export async function fetchExchanges(): Promise<void> {
  ;({ Exchanges } = await import('../../../peer/averaging/exchange/exchanges.ts'))
}
