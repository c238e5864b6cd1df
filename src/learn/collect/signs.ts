/** Gathers the signs by which a run that does not learn is recognised. Training never reads them, and no checkpoint holds them. */

import type { Space } from '../../envs/types.ts'
import type { LearningSigns } from '../../ports/learner.ts'

/** The fewest first episodes that later ones are compared with. A power of two. */
const FIRST_EPISODES = 4
/** Standard errors by which later returns must exceed the first ones to count as better. */
const STANDARD_ERRORS = 2
/** Share of an action's range, at each end, that counts as its bound: tanh never quite gets there. */
const BOUND_MARGIN = 0.01
/** Rows of a rollout that are looked at, so that the cost does not grow with it. */
const SAMPLED_ROWS = 64
/** About so many of the last sampled values make the share at the bounds. */
const BOUND_WINDOW = 128

/** Of returns, less the first one. */
interface Sums {
  count: number
  sum: number
  squares: number
}

export class Signs {
  /** Set directly where other threads see the actions. */
  atBounds = 0
  readonly #all: Sums = { count: 0, sum: 0, squares: 0 }
  /** `#all` after 4, 8, 16, ... episodes. */
  readonly #marks: Sums[] = []
  #first: { readonly episodeReturn: number; readonly length: number } | null = null
  #lengthsDiffer = false

  noteEpisode(episodeReturn: number, length: number): void {
    this.#first ??= { episodeReturn, length }
    this.#lengthsDiffer ||= length !== this.#first.length
    const all = this.#all
    const difference = episodeReturn - this.#first.episodeReturn
    all.sum += difference
    all.squares += difference * difference
    if (++all.count === 2 * (this.#marks.at(-1)?.count ?? FIRST_EPISODES / 2)) this.#marks.push({ ...all })
  }

  /** A rollout's `actions` [rows, a], not yet clipped to `space`. */
  noteActions(actions: ArrayLike<number>, space: Space): void {
    if (space.kind !== 'box') return
    const { low, high } = space
    // An odd number of rows, so as not to meet the same one of 2^n environments each time.
    const stride = low.length * (Math.ceil(actions.length / low.length / SAMPLED_ROWS) | 1)
    for (let at = 0; at < actions.length; at += stride) {
      for (let k = 0; k < low.length; k++) {
        const place = (actions[at + k]! - low[k]!) / (high[k]! - low[k]!)
        const isAtBound = Number.isFinite(high[k]) && (place < BOUND_MARGIN || place > 1 - BOUND_MARGIN)
        this.atBounds += (Number(isAtBound) - this.atBounds) / BOUND_WINDOW
      }
    }
  }

  read(): LearningSigns {
    const { count, squares } = this.#all
    const same = squares === 0 ? (this.#first?.episodeReturn ?? null) : null
    // The same return after fewer steps is worth more once discounted, so there is something to learn.
    const onlyReturn = same === 0 || !this.#lengthsDiffer ? same : null
    return { episodes: count, onlyReturn, isFlat: squares > 0 && this.#isFlat(), atBounds: this.atBounds }
  }

  /** Whether the last half to three quarters of the episodes are no better than any of the beginnings before them. */
  #isFlat(): boolean {
    const beginnings = this.#marks.slice(0, -1)
    if (beginnings.length < 2) return false
    const [all, before] = [this.#all, beginnings.at(-1)!]
    const late = momentsOf({ count: all.count - before.count, sum: all.sum - before.sum, squares: all.squares - before.squares })
    return beginnings.map(momentsOf).every(({ count, mean, variance }) => {
      const error = Math.sqrt(Math.max(variance, late.variance) / count + late.variance / late.count)
      return late.mean - mean <= STANDARD_ERRORS * error
    })
  }
}

function momentsOf({ count, sum, squares }: Sums) {
  const mean = sum / count
  return { count, mean, variance: Math.max(0, squares / count - mean * mean) }
}
