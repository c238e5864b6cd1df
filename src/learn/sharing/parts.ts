/**
 * Parts of rollouts that peers pass on to each other until there are enough of them for an iteration. All peers that have the same parts choose the
 * same ones, in the same order. "Steps" here are environment steps behind the schedules, which all peers of a run count alike.
 */
import type { RolloutPart, SharedRollout } from '../../ports/experience.ts'
import { SPARE_WAITING_ROLLOUTS } from '../limits.ts'

/** A rollout of a few steps, and where it belongs. */
export interface Part extends SharedRollout {
  readonly part: RolloutPart
}

export interface PartsOptions {
  /** Parts of one iteration. */
  readonly count: number
  /** Steps of one iteration. */
  readonly rows: number
  /** Iterations since the policy of a part acted, after which it is dropped. */
  readonly maxLag: number
}

export class Parts {
  readonly #options: PartsOptions
  #waiting: Part[] = []
  /** Parts that were too old when their turn would have come. */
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

  /** What the next iteration learns from, one collector's after the other's; null: there is not enough yet. `steps`: of now; `count`: of parts. */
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

/** Whether an episode that `one` leaves open goes on in `next`. */
export function goesOn({ part: one }: Part, next: Part | undefined): boolean {
  return next !== undefined && next.part.collector === one.collector && next.part.number === one.number + 1
}

/** Those of the oldest policy first. */
function byAge({ part: one }: Part, { part: other }: Part): number {
  return one.steps - other.steps || byTurn(one, other)
}

/** Of every collector its first, then of every collector its second, as far as their numbers go. */
function byTurn(one: RolloutPart, other: RolloutPart): number {
  return one.number - other.number || one.collector - other.collector
}

function byCollector(one: RolloutPart, other: RolloutPart): number {
  return one.collector - other.collector || one.number - other.number
}
