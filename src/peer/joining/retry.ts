/** Retries a join that was turned away. A peer that many others join at once has no free connection slots until some of them move on. */
import { GrapevineError } from '../../util/errors.ts'
import type { PeerPorts } from '../run/run.ts'
import { JOIN_ATTEMPTS, JOIN_RETRY_MS } from './limits.ts'

/**
 * Calls `attempt` up to JOIN_ATTEMPTS times while the remote peer turns it away. Throws the last attempt's error, any other kind of error
 * immediately, or the reason of `signal`.
 */
export async function retryJoin<T>(attempt: () => Promise<T>, { clock, random, log }: PeerPorts, signal: AbortSignal): Promise<T> {
  for (let left = JOIN_ATTEMPTS - 1; ; left--) {
    try {
      return await attempt()
    } catch (error) {
      signal.throwIfAborted()
      if (left === 0 || !wasTurnedAway(error)) throw error
      if (left === JOIN_ATTEMPTS - 1)
        log.info('the peer to join through has no free slot at the moment, or refuses this peer; retrying for a few seconds')
      await clock.sleep(JOIN_RETRY_MS * (0.5 + random.uniform()), signal)
    }
  }
}

/** True if the remote peer accepted the connection and then closed it. That does not reveal whether it is full or will never admit us. */
function wasTurnedAway(error: unknown): boolean {
  return error instanceof GrapevineError && (error.code === 'not_admitted' || error.data.heardBytes === 0)
}

/**
 * Whether a failed dial shows that something is listening at the address. Every failure does, except no response at all, a closed port or
 * an unknown host.
 */
export function isAnswer(error: unknown): boolean {
  if (!(error instanceof GrapevineError) || (error.code !== 'refused' && error.code !== 'timeout')) return true
  // A dial's error has `heardBytes` (the bytes received), `waitedMs` or `inHandshake` only if the connection was accepted.
  const { heardBytes, waitedMs, inHandshake, cause } = error.data
  const isDeniedByRelay = String(cause).includes('PERMISSION_DENIED')
  return error.fault !== 'network' || (heardBytes ?? waitedMs ?? inHandshake) !== undefined || isDeniedByRelay
}
