/**
 * Queues the parts of shared rollouts, which peers send each other, until there are enough for an iteration. All peers that have the same
 * parts choose the same ones, in the same order. A `steps` value says how far training had got, by the step count that drives schedules
 * such as the learning rate's. All peers of a run count it alike.
 */
import type { RolloutPart, SharedRollout } from '../../ports/experience.ts'
import { SPARE_WAITING_ROLLOUTS } from '../limits.ts'

/** A rollout of a few steps, with the peer that collected it (its "collector") and its number among that peer's parts. */
export interface Part extends SharedRollout {
  readonly part: RolloutPart
}

export interface PartsOptions {
  /** The parts per iteration. */
  readonly count: number
  /** The steps per iteration. */
  readonly rows: number
  /** A part is dropped once its policy is more than this many iterations old. */
  readonly maxLag: number
}

export class Parts {
  readonly #options: PartsOptions
  #waiting: Part[] = []
  /** The number of parts dropped because they were too old, or the queue was full. */
  dropped = 0

  constructor(options: PartsOptions) {
    this.#options = options
  }

  get waiting(): number {
    return this.#waiting.length
  }

  add(part: Part): void {
    this.#waiting.push(part)
    if (this.#waiting.length <= (this.#options.maxLag + SPARE_WAITING_ROLLOUTS) * this.#options.count) return
    this.#waiting.sort(byAge).shift()
    this.dropped++
  }

  /**
   * Takes the `count` oldest parts for the next iteration, sorted by collector. Null if there are not enough yet. `steps` is the current
   * position in the schedules.
   */
  take(steps: number, count = this.#options.count): readonly Part[] | null {
    const { rows, maxLag } = this.#options
    const fresh = this.#waiting.filter(({ part }) => steps - part.steps <= maxLag * rows)
    this.dropped += this.#waiting.length - fresh.length
    this.#waiting = fresh
    if (fresh.length < count) return null
    fresh.sort(byAge)
    return fresh.splice(0, count).sort((one, other) => byCollector(one.part, other.part))
  }
}

/** Whether `next` directly continues `one`, so that the episodes still running at the end of `one` go on in it. */
export function goesOn({ part: one }: Part, next: Part | undefined): boolean {
  return next !== undefined && next.part.collector === one.collector && next.part.number === one.number + 1
}

/** Sorts the parts of the oldest policy first. */
function byAge({ part: one }: Part, { part: other }: Part): number {
  return one.steps - other.steps || byTurn(one, other)
}

/** Sorts by part number and then by collector, so that the collectors alternate. */
function byTurn(one: RolloutPart, other: RolloutPart): number {
  return one.number - other.number || one.collector - other.collector
}

function byCollector(one: RolloutPart, other: RolloutPart): number {
  return one.collector - other.collector || one.number - other.number
}
