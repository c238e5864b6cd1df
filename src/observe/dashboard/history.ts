/**
 * What a page needs to know of the time before it was opened: curves of the whole run in constant memory, and the latest events.
 */
import { isSnapshotMix, type PeerEvent, type PeerStatus } from '../events.ts'
import { MAX_EVENTS_KEPT, MAX_NOTABLE_EVENTS_KEPT, MAX_POINTS, MAX_RETURN_CURVES, MAX_RETURN_POINTS } from '../limits.ts'

/** One instant of the curves; unknown numbers are null. */
export interface Point {
  /** Seconds since the daemon began. */
  readonly seconds: number
  readonly steps: number
  readonly stepsPerSecond: number | null
  readonly returnMean: number | null
  readonly consensusDistance: number | null
  /** Means over what was mixed since the point before. */
  readonly staleness: number | null
  readonly stalenessMs: number | null
  readonly peers: number
  readonly bytesIn: number
  readonly bytesOut: number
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
 * When the curves are full, every second point is dropped and later ones are taken half as often, so that the rest always covers the whole run
 * evenly.
 */
export class Curves<T = Point> {
  readonly #limit: number
  #points: T[] = []
  #stride = 1
  #seen = 0

  /** `limit`: points at most; an even number. */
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

/** Mean return of a peer's last episodes, after so many seconds of this daemon and so many steps of that peer. */
export type ReturnPoint = readonly [seconds: number, steps: number, returnMean: number]

/** The curves of a run before its daemon started. The daemon's seconds then count on from `seconds`. */
export interface Past {
  readonly seconds: number
  readonly points: readonly Point[]
  readonly returns: readonly { readonly id: string; readonly points: readonly ReturnPoint[] }[]
}

/** How the returns of all peers went, this one among them, as far as their beacons told it. */
export class Returns {
  readonly #curves = new Map<string, Curves<ReturnPoint>>()

  readonly #past: Past['returns']

  /** `past` is kept apart, so that the points of a few minutes do not thin out those of a night. */
  constructor(past: Past['returns'] = []) {
    this.#past = past
  }

  /** Says each peer's latest return once. */
  add({ peer, steps, returnMean, peers }: PeerStatus, seconds: number): void {
    for (const one of [{ id: peer, steps, returnMean }, ...peers]) {
      if (one.steps === null || one.returnMean === null) continue
      const curve = this.#curves.get(one.id) ?? new Curves<ReturnPoint>(MAX_RETURN_POINTS)
      if (curve.points.at(-1)?.[1] === one.steps) continue
      curve.add([Math.round(10 * seconds) / 10, one.steps, one.returnMean])
      // The last in the map is the one that told something last.
      this.#curves.delete(one.id)
      this.#curves.set(one.id, curve)
      if (this.#curves.size > MAX_RETURN_CURVES) this.#curves.delete(this.#curves.keys().next().value!)
    }
  }

  /** By peer id. */
  points(): Readonly<Record<string, readonly ReturnPoint[]>> {
    const all = Object.fromEntries([...this.#curves].map(([id, { points }]) => [id, points]))
    for (const { id, points } of this.#past) all[id] = [...points, ...(all[id] ?? [])]
    return all
  }
}

/** Mixes come by the hundred and would push out all other events, so they are kept apart. */
export class Journal {
  readonly #mixes: TimedEvent[] = []
  readonly #notable: TimedEvent[] = []
  #next = 0

  /** `stats` are not kept: the curves hold them. */
  add(event: PeerEvent, seconds: number): TimedEvent | null {
    if (event.event === 'stats') return null
    const timed = { number: this.#next++, seconds, event }
    if (event.event === 'mix') keep(this.#mixes, timed, MAX_EVENTS_KEPT)
    else keep(this.#notable, timed, MAX_NOTABLE_EVENTS_KEPT)
    return timed
  }

  /** In the order in which they happened. */
  latest(): readonly TimedEvent[] {
    return [...this.#mixes, ...this.#notable].sort((a, b) => a.number - b.number)
  }
}

/** The latest `limit` items. */
export function keep<T>(list: T[], item: T, limit: number): void {
  list.push(item)
  if (list.length > limit) list.shift()
}

/** Means over the mixes since they were last taken. */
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
