/**
 * Estimates how far the swarm's replicas are apart (the consensus distance) from the differences that this peer is about to average. The
 * estimate controls the averaging period under `--period auto`, and triggers a warning at the level where learning is known to suffer.
 *
 * Two replicas from a swarm of N are sqrt(2 N / (N - 1)) times the consensus distance apart. The sketches (small random projections of the
 * weights) in heartbeats give an estimate too, but they are seconds old, whereas these differences are fresh. Taking the median over
 * senders keeps a few dishonest peers from distorting the estimate.
 */

import { BEARABLE_MOVES, CONSENSUS_MEMORY_MIXES, OTHER_CONSENSUS_LEVELS } from '../../../average/limits.ts'
import { nextPeriod, type PeriodBounds } from '../../../average/period.ts'
import { median } from '../../../average/sketch.ts'
import type { PeerEvent } from '../../../observe/events.ts'
import type { ConsensusLevels } from '../../../ports/learner.ts'
import { flag } from '../../../util/advice.ts'

export interface ConsensusOptions {
  /** Null if the algorithm is unknown. The danger level is then derived from how far this peer's own updates move it. */
  readonly levels: ConsensusLevels | null
  /** The initial number of updates between rounds. It stays fixed if `target` is null. */
  readonly period: number
  /** The relative consensus distance to aim for, or null for a fixed period. */
  readonly target: number | null
  readonly bounds: PeriodBounds
  /** Called once each time the distance rises above the danger level. */
  readonly onDanger: (relative: number) => void
}

export class Consensus {
  readonly #options: ConsensusOptions
  #squared: number | null = null
  #mixes = 0
  /**
   * The distance that this peer's own updates cover between two averaging steps, relative to its parameters' norm and smoothed. Null until
   * it is measured.
   */
  #moved: number | null = null
  #moves = 0
  #period: number
  #inDanger = false

  constructor(options: ConsensusOptions) {
    this.#options = options
    this.#period = options.period
  }

  /** The number of updates between rounds, rounded to an integer. */
  get period(): number {
    return Math.round(this.#period)
  }

  /** The relative consensus distance, smoothed over CONSENSUS_MEMORY_MIXES averaging steps. Null before the first step. */
  get relative(): number | null {
    return this.#squared === null ? null : Math.sqrt(this.#squared)
  }

  /** True unless the replicas are known to be far enough apart to harm learning. */
  get together(): boolean {
    return !this.#inDanger
  }

  /** Records how far this peer's own updates moved it since the last averaging step, relative to its parameters' norm. */
  moved(relative: number): void {
    // A peer does not move while it collects a rollout, so a distance of 0 carries no information.
    if (!(relative > 0) || !Number.isFinite(relative)) return
    this.#moves++
    this.#moved = smoothed(this.#moved, relative, this.#moves)
  }

  /**
   * Records one averaging step. `distances` are the senders' distances from this peer, relative to its parameters' norm. `peers` is the
   * swarm's size, including this peer.
   */
  mixed(distances: readonly number[], peers: number): void {
    const seen = distances.filter(Number.isFinite)
    if (seen.length === 0 || peers < 2) return
    const squared = (median(seen.map((distance) => distance * distance)) * (peers - 1)) / (2 * peers)
    this.#mixes++
    this.#squared = smoothed(this.#squared, squared, this.#mixes)
    this.#control()
    this.#watch()
  }

  #control(): void {
    const { target, bounds } = this.#options
    // Wait several averaging steps between adjustments, because a new period takes that long to show in the estimate.
    if (target === null || this.#mixes % CONSENSUS_MEMORY_MIXES !== 0) return
    this.#period = nextPeriod(this.#period, this.relative!, target, bounds)
  }

  #watch(): void {
    const { levels, onDanger } = this.#options
    const relative = this.relative!
    const danger = levels?.danger ?? Math.max(OTHER_CONSENSUS_LEVELS.target, BEARABLE_MOVES * (this.#moved ?? Number.POSITIVE_INFINITY))
    // The first few estimates are unreliable, because either this peer or its partner has only just joined.
    if (this.#mixes < CONSENSUS_MEMORY_MIXES) return
    if (relative > danger && !this.#inDanger) {
      this.#inDanger = true
      onDanger(relative)
    } else if (relative < DANGER_OVER * danger) this.#inDanger = false
  }
}

/** An exponential moving average that starts as a plain mean. `count` is the number of values so far, including `value`. */
function smoothed(before: number | null, value: number, count: number): number {
  return before === null ? value : before + (value - before) / Math.min(count, CONSENSUS_MEMORY_MIXES)
}

/**
 * The warning is re-armed once the distance falls below this fraction of the danger level, so that noise around the level does not repeat
 * it.
 */
const DANGER_OVER = 0.5

/** The warning that replicas are drifting apart. `relative` is their distance as a fraction of their norm. */
export function farApart(relative: number): PeerEvent {
  const message = `The swarm's replicas are ${relative.toFixed(2)} of their size apart, farther than learning is known to bear: averaging more often (${flag('period')}, or ${flag('period', 'auto')}) would help.`
  return { event: 'warning', code: 'far_apart', message }
}
