/** Collects the signs by which a run that does not learn is recognised. They do not affect training, and are not saved in checkpoints. */

import type { Space } from '../../envs/types.ts'
import type { LearningSigns } from '../../ports/learner.ts'

/** The smallest number of initial episodes that later ones are compared with. Must be a power of two. */
const FIRST_EPISODES = 4
/** Standard errors by which later returns must exceed the first ones to count as better. */
const STANDARD_ERRORS = 2
/** The share of an action's range, at each end, that counts as being at the bound, because tanh never quite reaches it. */
const BOUND_MARGIN = 0.01
/** The rows of a rollout that are sampled, so that the cost does not grow with the rollout's size. */
const SAMPLED_ROWS = 64
/** `atBounds` is a moving average over about this many sampled action values. */
const BOUND_WINDOW = 128

/** Running sums of the episodes' returns, each minus the first return. */
interface Sums {
  count: number
  sum: number
  squares: number
}

export class Signs {
  /** The share of recent action values at their bounds. Set directly if the actions are seen only in other threads. */
  atBounds = 0
  readonly #all: Sums = { count: 0, sum: 0, squares: 0 }
  /** Copies of `#all` after 4, 8, 16, ... episodes. */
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
    // The stride is an odd number of rows, so that it does not hit the same one of 2^n environments each time.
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
    // Equal returns in episodes of different lengths differ once discounted, so there is still something to learn.
    const onlyReturn = same === 0 || !this.#lengthsDiffer ? same : null
    return { episodes: count, onlyReturn, isFlat: squares > 0 && this.#isFlat(), atBounds: this.atBounds }
  }

  /**
   * Whether the last half to three quarters of the episodes are not significantly better than any of the first 4, 8, 16, ... before them.
   */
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
