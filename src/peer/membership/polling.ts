/**
 * Polling loops with which a peer keeps run-wide values up to date, such as the elapsed time and the total steps. They end when the peer
 * stops.
 */
import type { PeerId } from '../../ports/network.ts'
import type { PeerContext } from './context.ts'

/**
 * Milliseconds between two passes of a polling loop. This is far below the heartbeat period, and about a thousandth of a four-minute run.
 */
const LOOK_PERIOD_MS = 250
/**
 * Milliseconds until a neighbour is polled again. This can be long, because the answer adds something only after a machine has slept or was
 * disconnected.
 */
const ASK_PERIOD_MS = 30_000
/** Milliseconds until a peer is asked again after a failed request. This is short, because the peer may just not have finished starting. */
const RETRY_MS = 3_000

export async function repeat({ clock, signal }: PeerContext, work: () => Promise<void> | void): Promise<void> {
  while (!signal.aborted) {
    await work()
    await clock.sleep(LOOK_PERIOD_MS, signal).catch(() => undefined)
  }
}

/** Calls `ask` for each connected peer for which `believes` is true: soon after that peer connects, and periodically from then on. */
export function pollNeighbours(
  context: PeerContext,
  believes: (peer: PeerId) => boolean,
  ask: (peer: PeerId) => Promise<void>,
): Promise<void> {
  const { network, clock } = context
  const dueAtMs = new Map<PeerId, number>()
  return repeat(context, () => {
    const connected = network.peers().map(({ id }) => id)
    for (const id of dueAtMs.keys()) if (!connected.includes(id)) dueAtMs.delete(id)
    for (const id of connected) {
      if ((dueAtMs.get(id) ?? 0) > clock.now() || !believes(id)) continue
      dueAtMs.set(id, clock.now() + ASK_PERIOD_MS)
      ask(id).catch(() => dueAtMs.set(id, clock.now() + RETRY_MS))
    }
  })
}
