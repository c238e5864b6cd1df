/** Warns if the network connection is too slow for the run. */

import type { PeerEvent } from '../observe/events.ts'
import type { Clock } from '../ports/clock.ts'
import type { Network } from '../ports/network.ts'
import { flag } from '../util/advice.ts'
import { LINE_CHECK_MS, LINE_SHARE_BORNE } from './limits.ts'

/**
 * Warns once, with the bytes per hour that the run wants to send and that the connection carries. The returned function stops the watch.
 */
export function watchLine(network: Pick<Network, 'load'>, clock: Clock, emit: (event: PeerEvent) => void): () => void {
  let cancel = () => {}
  const look = () => {
    const load = network.load?.() ?? null
    if (load === null || load.sentBytes >= LINE_SHARE_BORNE * load.wantedBytes) {
      cancel = clock.after(LINE_CHECK_MS, look)
      return
    }
    const hourly = (bytes: number) => `${Math.round((bytes * 3_600_000) / load.ms / 1e6).toLocaleString('en-US')} MB`
    const message = `This run has ${hourly(load.wantedBytes)} of snapshots to send in an hour, and the connection carries ${hourly(load.sentBytes)}: stale snapshots are dropped and only the latest is sent. A run created with ${flag('codec', 'int8')} or a longer ${flag('period')} sends less.`
    emit({ event: 'warning', code: 'slow_line', message })
  }
  look()
  return () => cancel()
}
