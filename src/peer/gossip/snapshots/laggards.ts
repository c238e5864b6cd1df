/**
 * Tells slow peers from dishonest ones, among the senders whose replicas are far from this peer's. An honest peer that trains many times
 * slower sends rarely, and its replica is near a point that this peer's replica passed earlier. Over successive averaging steps (mixes) it
 * advances along that trajectory, or comes closer. A replica with flipped signs, reversed steps or huge values lies off the trajectory and
 * stays far, and a replayed one does not move. A peer that lies this rarely can move a replica no further than an honest one.
 *
 * The trajectory is stored as sketches (small random projections) of this peer's earlier replicas, more densely for recent ones. The sketch
 * key must be secret, or a peer could forge a replica that only appears to be near the trajectory. Being slow only spares a sender the loss
 * of trust: its difference is still clipped.
 */
import { squaredDistance } from '../../../average/distance.ts'
import { FAR_SENDERS, LATE_MIXES, LATE_PACE, LATE_WAY, MAX_PLACE_STRIDE, NEARER, PLACE_DENSITY } from '../../../average/limits.ts'
import type { PeerId } from '../../../ports/network.ts'
import { setLatest } from '../../../util/latest.ts'

interface Waypoint {
  /** The number of the averaging step, starting at 1. */
  readonly mix: number
  readonly sketch: Float32Array
  /** The distance beyond which a sender counted as far at that averaging step. */
  readonly reach: number
}

/**
 * A record that a sender was far, by the distance `norm`, at this peer's averaging step `mix`. `place` is the earlier step at which this
 * peer was nearest to the sender's replica, or null if it was never near. `frames` counts the averaging steps that the sender has taken
 * part in.
 */
interface Sighting {
  readonly mix: number
  readonly place: number | null
  readonly norm: number
  readonly frames: number
}

/** The baseline for a sender's first sighting. */
const START: Sighting = { mix: 0, place: 0, norm: 0, frames: 0 }

export class Laggards {
  readonly #sketch: (parameters: Float32Array) => Float32Array
  /** This peer's past trajectory, oldest point first. */
  #trajectory: readonly Waypoint[] = []
  #mixes = 0
  /** The number of averaging steps that each sender has taken part in, least recently averaged sender first. */
  readonly #frames = new Map<PeerId, number>()
  /** For each sender, least recently seen first: the sighting that new ones are compared with, and the one that will replace it. */
  readonly #sightings = new Map<PeerId, { readonly reference: Sighting; readonly next: Sighting }>()

  /** `sketch` must approximately preserve distances, and use a key that no other peer knows. */
  constructor(sketch: (parameters: Float32Array) => Float32Array) {
    this.#sketch = sketch
  }

  /** The averaging steps whose trajectory points are kept, oldest first. */
  get kept(): readonly number[] {
    return this.#trajectory.map(({ mix }) => mix)
  }

  /**
   * Records this peer's replica `mine` at a new averaging step. If `reach` is infinite, no sender could count as far, so the point is not
   * kept.
   */
  stood(mine: Float32Array, reach: number): void {
    const mix = ++this.#mixes
    const here = Number.isFinite(reach) ? [{ mix, sketch: this.#sketch(mine), reach }] : []
    this.#trajectory = [...this.#trajectory.filter((place) => mix - place.mix < PLACE_DENSITY * strideOf(place.mix)), ...here]
  }

  /** Records that these senders took part in the current averaging step. */
  heard(senders: readonly PeerId[]): void {
    for (const sender of senders) setLatest(this.#frames, sender, (this.#frames.get(sender) ?? 0) + 1, FAR_SENDERS)
  }

  /** Whether a sender in the current averaging step, whose replica is `norm` away from ours, is merely slow. */
  isLate(sender: PeerId, theirs: Float32Array, norm: number): boolean {
    const now: Sighting = { mix: this.#mixes, place: this.#nearest(theirs, norm), norm, frames: this.#frames.get(sender) ?? 0 }
    const { reference, next } = this.#sightings.get(sender) ?? { reference: START, next: START }
    const isOld = next === START || now.mix - next.mix >= LATE_MIXES
    setLatest(this.#sightings, sender, isOld ? { reference: next, next: now } : { reference, next }, FAR_SENDERS)
    return comesNearer(now, next) || movesOn(now, isOld ? next : reference)
  }

  /**
   * The past averaging step at which this peer was nearest to `theirs`. It must have been nearer than now, and near enough for `theirs` not
   * to count as far. Null if there is no such step.
   */
  #nearest(theirs: Float32Array, norm: number): number | null {
    const sketch = this.#sketch(theirs)
    let least = norm
    let nearest: number | null = null
    for (const place of this.#trajectory) {
      const distance = Math.sqrt(squaredDistance(sketch, place.sketch))
      if (place.mix === this.#mixes || distance >= least || distance > place.reach) continue
      least = distance
      nearest = place.mix
    }
    return nearest
  }
}

function comesNearer(now: Sighting, before: Sighting): boolean {
  return isSeldom(now, before) && now.norm <= NEARER * before.norm
}

function movesOn(now: Sighting, before: Sighting): boolean {
  if (now.place === null || before.place === null) return false
  return isSeldom(now, before) && now.place - before.place >= LATE_WAY * (now.mix - before.mix)
}

function isSeldom(now: Sighting, before: Sighting): boolean {
  return now.frames - before.frames <= LATE_PACE * (now.mix - before.mix)
}

/** The largest power of two that divides `mix`, MAX_PLACE_STRIDE at most. */
function strideOf(mix: number): number {
  return Math.min(MAX_PLACE_STRIDE, mix & -mix)
}
