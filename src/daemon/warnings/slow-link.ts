/** Warns if other peers do not get this peer's messages in time, and says whether the connection or the CPU is at fault. */

import type { PeerEvent } from '../../observe/events.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Network } from '../../ports/network.ts'
import { assignment, flag } from '../../util/advice.ts'
import { BUSY_LAG_MS, LINE_CHECK_MS, LINE_SHARE_BORNE } from '../limits.ts'

/** Warns once. `lagMs` gives the delay of this peer's event loop. The returned function stops the watch. */
export function watchLine(network: Pick<Network, 'load'>, clock: Clock, lagMs: () => number, emit: (event: PeerEvent) => void): () => void {
  let cancel = () => {}
  const look = () => {
    const load = network.load?.() ?? null
    if (load === null || load.sentBytes >= LINE_SHARE_BORNE * load.wantedBytes) {
      cancel = clock.after(LINE_CHECK_MS, look)
      return
    }
    const hourly = (bytes: number) => `${Math.round((bytes * 3_600_000) / load.ms / 1e6).toLocaleString('en-US')} MB`
    const cause =
      lagMs() >= BUSY_LAG_MS
        ? `This machine's CPU is so busy that messages wait ${Math.round(lagMs())} ms for it; stop other work here, or lower ${flag('cores')}.`
        : `The connection is too slow, or other peers are too busy to read; longer rounds send less, as with ${assignment('minPeriodMs', 2_000)}, but the run may then need more steps.`
    const message = `This peer has ${hourly(load.wantedBytes)} to send in an hour, of which ${hourly(load.sentBytes)} are sent and the rest is dropped. ${cause}`
    emit({ event: 'warning', code: 'slow_line', message })
  }
  look()
  return () => cancel()
}
