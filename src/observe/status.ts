import { GrapevineError } from '../util/errors.ts'
import type { PeerStatus } from './events.ts'

/** The daemon's status, or null if it is not running. */
export function statusOf(daemon: { status(): PeerStatus }): PeerStatus | null {
  try {
    return daemon.status()
  } catch (error) {
    if (error instanceof GrapevineError) return null
    throw error
  }
}
