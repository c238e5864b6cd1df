/** The history that a newly opened dashboard needs: the curves of the whole run in constant memory, and the latest events. */

import { setLatest } from '../../util/latest.ts'
import { isSnapshotMix, type PeerEvent, type PeerStatus } from '../events.ts'
import { MAX_EVENTS_KEPT, MAX_NOTABLE_EVENTS_KEPT, MAX_POINTS, MAX_RETURN_CURVES, MAX_RETURN_POINTS } from '../limits.ts'

/** One point in time of the dashboard's curves. Unknown numbers are null. */
export interface Point
  extends Pick<Stats, 'steps' | 'stepsPerSecond' | 'returnMean' | 'consensusDistance' | 'peers' | 'bytesIn' | 'bytesOut'> {
  /** Seconds since the daemon began. */
  readonly seconds: number
  /**
   * How old other peers' weights were when this peer averaged with them, in their sender's updates (`stalenessMs`: in milliseconds). Both
   * are means since the previous point.
   */
  readonly staleness: number | null
  readonly stalenessMs: number | null
  /** Named training statistics. */
  readonly statistics: Readonly<Record<string, number>>
}

export interface TimedEvent {
  readonly number: number
  /** Seconds since the daemon began. */
  readonly seconds: number
  readonly event: PeerEvent
}

type Stats = Extract<PeerEvent, { event: 'stats' }>

/**
 * A series of bounded length. When it is full, every second point is dropped and new points are kept half as often, so it always covers the
 * whole run evenly.
 */
export class Curves<T = Point> {
  readonly #limit: number
  #points: T[] = []
  #stride = 1
  #seen = 0

  /** `limit` is the largest number of points, and must be even. */
  constructor(limit: number = MAX_POINTS) {
    this.#limit = limit
  }

  get points(): readonly T[] {
    return this.#points
  }

  add(point: T): void {
    if (this.#seen++ % this.#stride !== 0) return
    if (this.#points.length === this.#limit) {
      this.#points = this.#points.filter((_, i) => i % 2 === 0)
      this.#stride *= 2
    }
    this.#points.push(point)
  }
}

/** A peer's mean return over its last episodes, with this daemon's running time and that peer's step count. */
export type ReturnPoint = readonly [seconds: number, steps: number, returnMean: number]

/** The curves of the run from before this daemon started. The daemon's time axis continues from `seconds`. */
export interface Past {
  readonly seconds: number
  readonly points: readonly Point[]
  readonly returns: readonly { readonly id: string; readonly points: readonly ReturnPoint[] }[]
  readonly events?: readonly Omit<TimedEvent, 'number'>[]
}

/** The return curves of all peers, including this one, as far as their heartbeats reported them. */
export class Returns {
  readonly #curves = new Map<string, Curves<ReturnPoint>>()

  readonly #past: Past['returns']

  /** `past` is stored separately, so that a few minutes of new points do not thin out many hours of earlier points. */
  constructor(past: Past['returns'] = []) {
    this.#past = past
  }

  /** Adds each peer's latest return, unless its step count has not changed. */
  add({ peer, steps, returnMean, peers, wholeRun, stopped }: PeerStatus, seconds: number): void {
    // Skip peers that have ended and already have a stored curve, because their last return would be plotted at the current time.
    const current = (wholeRun?.peers ?? []).filter(({ id, state }) => state === 'running' || !this.#past.some((curve) => curve.id === id))
    for (const one of [{ id: peer, steps, returnMean }, ...(stopped ? current : peers)]) {
      if (one.id === null || one.steps === null || one.returnMean === null) continue
      const curve = this.#curves.get(one.id) ?? new Curves<ReturnPoint>(MAX_RETURN_POINTS)
      if (curve.points.at(-1)?.[1] === one.steps) continue
      curve.add([Math.round(10 * seconds) / 10, one.steps, one.returnMean])
      setLatest(this.#curves, one.id, curve, MAX_RETURN_CURVES)
    }
  }

  /** The curves by peer id. */
  points(): Readonly<Record<string, readonly ReturnPoint[]>> {
    const all = Object.fromEntries([...this.#curves].map(([id, { points }]) => [id, points]))
    for (const { id, points } of this.#past) all[id] = [...points, ...(all[id] ?? [])]
    return all
  }
}

/**
 * The latest events. `mix` events, one for each averaging with another peer, have their own list, because hundreds of them would push out
 * all others.
 */
export class Journal {
  readonly #mixes: TimedEvent[] = []
  readonly #notable: TimedEvent[] = []
  #next = 0

  /** Adds an event. `stats` events are skipped, because the curves hold their data. */
  add(event: PeerEvent, seconds: number): TimedEvent | null {
    if (event.event === 'stats') return null
    const timed = { number: this.#next++, seconds, event }
    if (event.event === 'mix') keep(this.#mixes, timed, MAX_EVENTS_KEPT)
    else keep(this.#notable, timed, MAX_NOTABLE_EVENTS_KEPT)
    return timed
  }

  /** The kept events, oldest first. */
  latest(): readonly TimedEvent[] {
    return [...this.#mixes, ...this.#notable].sort((a, b) => a.number - b.number)
  }
}

/** Appends `item`, and drops the oldest item if the list then exceeds `limit`. */
export function keep<T>(list: T[], item: T, limit: number): void {
  list.push(item)
  if (list.length > limit) list.shift()
}

/** The mean age of the other peers' weights that were averaged in since the last `take`, in updates and in milliseconds. */
export class MixMeans {
  #updates = new Mean()
  #milliseconds = new Mean()

  add(mix: Extract<PeerEvent, { event: 'mix' }>): void {
    if (!isSnapshotMix(mix)) return
    this.#updates.add(mix.staleness)
    this.#milliseconds.add(mix.stalenessMs)
  }

  take(): Pick<Point, 'staleness' | 'stalenessMs'> {
    const taken = { staleness: this.#updates.value, stalenessMs: this.#milliseconds.value }
    this.#updates = new Mean()
    this.#milliseconds = new Mean()
    return taken
  }
}

export class Mean {
  #sum = 0
  #count = 0

  add(value: number | null): void {
    if (value === null) return
    this.#sum += value
    this.#count++
  }

  get value(): number | null {
    return this.#count === 0 ? null : this.#sum / this.#count
  }
}

export function pointOf(
  stats: Stats,
  seconds: number,
  mixes: Pick<Point, 'staleness' | 'stalenessMs'>,
  statistics: Point['statistics'],
): Point {
  const { steps, stepsPerSecond, returnMean, consensusDistance, peers, bytesIn, bytesOut } = stats
  return { seconds, steps, stepsPerSecond, returnMean, consensusDistance, ...mixes, peers, bytesIn, bytesOut, statistics }
}
