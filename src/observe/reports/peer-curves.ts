/** The return curves of a run's other peers, from their heartbeats, in constant memory. */
import type { PeerStatus } from '../events.ts'
import { MAX_RECORDED_PEERS, MAX_RETURN_POINTS } from '../limits.ts'
import { Spaced } from '../spaced.ts'

/** The recording peer's uptime in seconds, the other peer's step count, and that peer's mean return. */
type PeerPoint = readonly [seconds: number, steps: number, returnMean: number]

/** A piece of one peer's curve, or all of it. */
export interface PeerCurve {
  readonly id: string
  readonly name?: string | undefined
  readonly points: readonly PeerPoint[]
}

interface Kept {
  name: string | undefined
  readonly curve: Spaced<{ readonly seconds: number; readonly point: PeerPoint }>
}

export class PeerCurves {
  readonly #peers = new Map<string, Kept>()

  /** The curves, in the order in which the peers first appeared. */
  get all(): PeerCurve[] {
    return [...this.#peers].map(([id, { name, curve }]) => ({ id, name, points: curve.points.map(({ point }) => point) }))
  }

  nameOf(id: string): string | undefined {
    return this.#peers.get(id)?.name
  }

  /** The new points that `peers` would add at `seconds`. This does not store them; `add` does. */
  news(peers: PeerStatus['peers'], seconds: number): PeerCurve[] {
    return peers.flatMap(({ id, name, steps, returnMean }) => {
      if (steps === null || returnMean === null) return []
      const curve = this.#peers.get(id)?.curve
      const isNew = curve === undefined ? this.#hasRoom(name) : curve.wants(seconds) && curve.points.at(-1)?.point[1] !== steps
      return isNew ? [{ id, name, points: [[seconds, steps, returnMean]] }] : []
    })
  }

  /**
   * Adds points to a peer's curve. Once MAX_RECORDED_PEERS curves are kept, a new peer gets a curve only if it has a name (as only trusted
   * peers do) and an unnamed peer's curve can be dropped for it.
   */
  add({ id, name, points }: PeerCurve): void {
    let kept = this.#peers.get(id)
    if (kept === undefined) {
      if (!this.#hasRoom(name)) return
      if (this.#peers.size >= MAX_RECORDED_PEERS) this.#peers.delete(this.#unnamed()!)
      kept = { name, curve: new Spaced(MAX_RETURN_POINTS) }
      this.#peers.set(id, kept)
    }
    kept.name = name ?? kept.name
    for (const point of points) kept.curve.add({ seconds: point[0], point })
  }

  /** Replaces a peer's curve from heartbeats with the curve from its own record, but keeps any later points. */
  replace({ id, name, points }: PeerCurve): void {
    const [lastSeconds = 0, lastSteps = 0] = points.at(-1) ?? []
    const later = this.#peers.get(id)?.curve.points.filter(({ point }) => point[0] > lastSeconds && point[1] > lastSteps) ?? []
    this.#peers.delete(id)
    this.add({ id, name, points: [...points, ...later.map(({ point }) => point)] })
  }

  /** The time of the latest point, in seconds. */
  get seconds(): number {
    return Math.max(0, ...[...this.#peers.values()].map(({ curve }) => curve.points.at(-1)?.seconds ?? 0))
  }

  #hasRoom(name: string | undefined): boolean {
    return this.#peers.size < MAX_RECORDED_PEERS || (name !== undefined && this.#unnamed() !== undefined)
  }

  #unnamed(): string | undefined {
    return [...this.#peers].find(([, { name }]) => name === undefined)?.[0]
  }
}
