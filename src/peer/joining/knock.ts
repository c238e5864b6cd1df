/** A peer to which a crowd comes at once has no place for a few of them until others have gone: whoever it turned away knocks again. */
import { GrapevineError } from '../../util/errors.ts'
import type { PeerPorts } from '../run/run.ts'
import { KNOCK_AGAIN_MS, KNOCKS } from './limits.ts'

/** What `attempt` resolves with. Throws what it fails with, where it was turned away KNOCKS times or failed otherwise, or the reason of `signal`. */
export async function knock<T>(attempt: () => Promise<T>, { clock, random, log }: PeerPorts, signal: AbortSignal): Promise<T> {
  for (let left = KNOCKS - 1; ; left--) {
    try {
      return await attempt()
    } catch (error) {
      signal.throwIfAborted()
      if (left === 0 || !wasTurnedAway(error)) throw error
      if (left === KNOCKS - 1)
        log.info('the peer to join through has no free slot at the moment, or refuses this peer; retrying for a few seconds')
      await clock.sleep(KNOCK_AGAIN_MS * (0.5 + random.uniform()), signal)
    }
  }
}

/** It took the connection and closed it. Whether it is full or will never have us, it does not say. */
function wasTurnedAway(error: unknown): boolean {
  return error instanceof GrapevineError && (error.code === 'not_admitted' || error.data.heardBytes === 0)
}

/** Whether a failed dial shows that somebody is at the address: every failure does but silence and a port or host that is not there. */
export function isAnswer(error: unknown): boolean {
  if (!(error instanceof GrapevineError) || (error.code !== 'refused' && error.code !== 'timeout')) return true
  const { heardBytes, waitedMs, inHandshake, cause } = error.data
  const isDeniedByRelay = String(cause).includes('PERMISSION_DENIED')
  return error.fault !== 'network' || (heardBytes ?? waitedMs ?? inHandshake) !== undefined || isDeniedByRelay
}
