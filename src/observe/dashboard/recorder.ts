/** Records one peer's curves and events for the dashboard, and streams updates to the pages that are open. */

import type { PeerStatus } from '../events.ts'
import { STATUS_EVERY_PERIODS, STREAM_PERIOD_MS } from '../limits.ts'
import { type Alert, Alerts } from './alerts.ts'
import { Curves, Journal, MixMeans, type Point, pointOf, Returns, type TimedEvent } from './history.ts'
import type { Ending, Link, Observed } from './source.ts'
import type { Streams } from './streams.ts'

/** All that the page shows of the present: a status, with the connections between peers and the warnings that stand. */
export interface LinkedStatus extends PeerStatus {
  readonly links: readonly Link[]
  readonly exchanges: readonly Link[]
  readonly alerts: readonly Alert[]
  readonly ending: Ending | null
  /** When this dashboard was opened, which tells it from an earlier one at the same address. */
  readonly openedAtUnixMs: number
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
  readonly #alerts = new Alerts()
  readonly #openedAtUnixMs = Date.now()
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
      const seconds = this.#seconds
      this.#alerts.take(event, seconds)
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

  get #seconds(): number {
    return (this.#observed.past?.seconds ?? 0) + (performance.now() - this.#startedAtMs) / 1_000
  }

  /** Throws a GrapevineError if the peer is not running. */
  #linkedStatus(): LinkedStatus {
    const status = this.#observed.status()
    const own = status.peers.filter((peer) => peer.connected).map((peer) => ({ a: status.peer, b: peer.id }))
    const links = this.#observed.links?.() ?? own
    const [alerts, ending] = [this.#alerts.standing(status, this.#seconds), this.#observed.ending?.() ?? null]
    return {
      ...status,
      links,
      exchanges: this.#observed.exchanges?.(status) ?? links,
      alerts,
      ending,
      openedAtUnixMs: this.#openedAtUnixMs,
    }
  }

  /** Sends the pages the last events and the last status. */
  close(): void {
    this.#periods = 0
    this.#sendUpdates()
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
