/**
 * How far this swarm's replicas are apart, as one peer sees it just before its mixes, and what it makes of that: the period of its rounds with
 * `--period auto`, and a warning where learning is known to suffer.
 *
 * Two replicas drawn from a swarm of N are apart by root (2 N / (N - 1)) of the consensus distance. Beacons' sketches estimate it as well, but
 * they are seconds old, and replicas that go on learning travel meanwhile; what is about to be mixed is fresh. The median over authors keeps a
 * few liars from moving the estimate.
 */

import { BEARABLE_MOVES, CONSENSUS_MEMORY_MIXES, OTHER_CONSENSUS_LEVELS } from '../../average/limits.ts'
import { nextPeriod, type PeriodBounds } from '../../average/period.ts'
import { median } from '../../average/sketch.ts'
import type { PeerEvent } from '../../observe/events.ts'
import type { ConsensusLevels } from '../../ports/learner.ts'
import { flag } from '../../util/advice.ts'

export interface ConsensusOptions {
  /** null: nobody knows the algorithm, and the dangerous level follows from how far this peer moves by itself. */
  readonly levels: ConsensusLevels | null
  /** Updates between rounds at first, and always where there is no target. */
  readonly period: number
  /** Relative consensus distance to keep; null: the period stays. */
  readonly target: number | null
  readonly bounds: PeriodBounds
  /** Told once each time the dangerous level is crossed. */
  readonly onDanger: (relative: number) => void
}

export class Consensus {
  readonly #options: ConsensusOptions
  #squared: number | null = null
  #mixes = 0
  /** Of the own updates between two mixes, over the norm of the own parameters, smoothed like the distance; null before the first. */
  #moved: number | null = null
  #moves = 0
  #period: number
  #inDanger = false

  constructor(options: ConsensusOptions) {
    this.#options = options
    this.#period = options.period
  }

  /** Whole updates between rounds. */
  get period(): number {
    return Math.round(this.#period)
  }

  /** Relative consensus distance, smoothed over CONSENSUS_MEMORY_MIXES mixes; null before the first. */
  get relative(): number | null {
    return this.#squared === null ? null : Math.sqrt(this.#squared)
  }

  /** Whether replicas are no farther apart than learning bears, as far as is known. */
  get together(): boolean {
    return !this.#inDanger
  }

  /** Before a mix: how far own updates moved this peer since the last one, over the norm of its parameters. */
  moved(relative: number): void {
    // In the middle of a rollout it stands still, which says nothing.
    if (!(relative > 0) || !Number.isFinite(relative)) return
    this.#moves++
    this.#moved = smoothed(this.#moved, relative, this.#moves)
  }

  /** One mix: each author's distance from us over the norm of our own parameters, of a swarm of `peers`, this one included. */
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
    // A new period shows only in the mixes that follow it.
    if (target === null || this.#mixes % CONSENSUS_MEMORY_MIXES !== 0) return
    this.#period = nextPeriod(this.#period, this.relative!, target, bounds)
  }

  #watch(): void {
    const { levels, onDanger } = this.#options
    const relative = this.relative!
    const danger = levels?.danger ?? Math.max(OTHER_CONSENSUS_LEVELS.target, BEARABLE_MOVES * (this.#moved ?? Number.POSITIVE_INFINITY))
    // Of a peer that has just come, or of the first that it hears, a single mix says little.
    if (this.#mixes < CONSENSUS_MEMORY_MIXES) return
    if (relative > danger && !this.#inDanger) {
      this.#inDanger = true
      onDanger(relative)
    } else if (relative < DANGER_OVER * danger) this.#inDanger = false
  }
}

/** At first the mean of what there is. `count`: values so far, with this one. */
function smoothed(before: number | null, value: number, count: number): number {
  return before === null ? value : before + (value - before) / Math.min(count, CONSENSUS_MEMORY_MIXES)
}

/** Share of the dangerous level below which the danger is over: noise around the level does not warn again and again. */
const DANGER_OVER = 0.5

/** What a person should hear of replicas that drift apart. `relative`: how far, as a share of their size. */
export function farApart(relative: number): PeerEvent {
  const message = `The swarm's replicas are ${relative.toFixed(2)} of their size apart, farther than learning is known to bear: averaging more often (${flag('period')}, or ${flag('period', 'auto')}) would help.`
  return { event: 'warning', code: 'far_apart', message }
}
