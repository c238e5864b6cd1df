/** Records one peer's curves and events for the dashboard, and streams updates to the pages that are open. */

import type { PeerStatus } from '../events.ts'
import { STATUS_EVERY_PERIODS, STREAM_PERIOD_MS } from '../limits.ts'
import { Curves, Journal, MixMeans, type Point, pointOf, Returns, type TimedEvent } from './history.ts'
import type { Link, Observed } from './source.ts'
import type { Streams } from './streams.ts'

/** A status together with the connections between peers. */
export interface LinkedStatus extends PeerStatus {
  readonly links: readonly Link[]
  readonly exchanges: readonly Link[]
}

export class Recorder {
  /** The JSON routes that a daemon and a browser tab answer alike. They throw a GrapevineError if they need a peer that is not running. */
  readonly routes: Readonly<Record<string, () => unknown>> = {
    '/api/status': () => this.#linkedStatus(),
    '/api/run': () => this.#observed.facts,
    '/api/curves': () => this.#curves.points,
    '/api/returns': () => this.#returns.points(),
    '/api/events': () => this.#journal.latest(),
  }
  readonly #curves = new Curves()
  readonly #returns: Returns
  readonly #journal = new Journal()
  readonly #observed: Observed
  readonly #streams: Pick<Streams, 'size' | 'send'>
  readonly #mixes = new MixMeans()
  readonly #startedAtMs = performance.now()
  readonly #timer: NodeJS.Timeout
  readonly #unsubscribe: () => void
  #points: Point[] = []
  #events: TimedEvent[] = []
  #periods = 0

  constructor(observed: Observed, streams: Pick<Streams, 'size' | 'send'>) {
    this.#observed = observed
    this.#streams = streams
    this.#returns = new Returns(observed.past?.returns)
    for (const point of observed.past?.points ?? []) this.#curves.add(point)
    for (const { event, seconds } of observed.past?.events ?? []) this.#journal.add(event, seconds)
    this.#unsubscribe = observed.on((event) => {
      const seconds = (observed.past?.seconds ?? 0) + (performance.now() - this.#startedAtMs) / 1_000
      if (event.event === 'mix') this.#mixes.add(event)
      if (event.event === 'stats') {
        const point = pointOf(event, seconds, this.#mixes.take(), observed.statistics())
        this.#curves.add(point)
        if (streams.size > 0) this.#points.push(point)
        this.#returns.add(observed.status(), seconds)
      }
      const timed = this.#journal.add(event, seconds)
      if (timed !== null && streams.size > 0) this.#events.push(timed)
    })
    this.#timer = setInterval(() => this.#sendUpdates(), STREAM_PERIOD_MS)
    // In a browser the timer is a number, and has no `unref`.
    if (typeof this.#timer === 'object') this.#timer.unref()
  }

  /** The current status with its connections. Throws a GrapevineError if the peer is not running. */
  #linkedStatus(): LinkedStatus {
    const status = this.#observed.status()
    const own = status.peers.filter((peer) => peer.connected).map((peer) => ({ a: status.peer, b: peer.id }))
    const links = this.#observed.links?.() ?? own
    return { ...status, links, exchanges: this.#observed.exchanges?.(status) ?? links }
  }

  close(): void {
    clearInterval(this.#timer)
    this.#unsubscribe()
  }

  #sendUpdates(): void {
    const points = this.#points
    const events = this.#events
    this.#points = []
    this.#events = []
    if (this.#streams.size === 0) return
    if (points.length > 0) this.#streams.send('points', points)
    if (events.length > 0) this.#streams.send('events', events)
    if (this.#periods++ % STATUS_EVERY_PERIODS === 0) this.#sendStatus()
  }

  #sendStatus(): void {
    try {
      this.#streams.send('status', this.#linkedStatus())
    } catch {
      // The peer is stopping, and the stream is about to close.
    }
  }
}
