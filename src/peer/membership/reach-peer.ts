/** Connects to a peer through whichever of its addresses works. */
import type { PeerId } from '../../ports/network.ts'
import { toDial } from '../../util/addresses/address-reach.ts'
import { withDeadline } from '../../util/deadline.ts'
import { GrapevineError } from '../../util/errors.ts'
import { firstThatWorks } from '../../util/staggered.ts'
import type { PeerContext } from './context.ts'
import { DIAL_HEAD_START_MS, DIAL_TIMEOUT_MS } from './limits.ts'

/** Dials `addresses` with staggered starts. Throws the first address's error if all fail, or `timeout` after DIAL_TIMEOUT_MS in total. */
export function reachPeer(
  { network, clock, signal }: Pick<PeerContext, 'network' | 'clock' | 'signal'>,
  addresses: readonly string[],
): Promise<PeerId> {
  const ways = toDial(addresses)
  const late = new GrapevineError('timeout', 'network', `${ways[0]} does not answer.`)
  const attempt = (address: string, unwanted: AbortSignal) => network.dial(address, unwanted)
  return withDeadline(clock, DIAL_TIMEOUT_MS, signal, late, (inTime) =>
    firstThatWorks(ways, { clock, attempt, headStartMs: DIAL_HEAD_START_MS, signal: inTime }),
  )
}
