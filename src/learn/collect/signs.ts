/**
 * Collects the symptoms of a run that does not learn: returns that never differ, and continuous actions that stay at their bounds. They do
 * not affect training, and are not saved in checkpoints.
 */

import type { Space } from '../../envs/contract/types.ts'
import type { LearningSigns } from '../../ports/learner.ts'
import { Recorder } from './recorder.ts'

/** The share of an action's range, at each end, that counts as being at the bound, because tanh never quite reaches it. */
const BOUND_MARGIN = 0.01
/** A range wider than this gets the same absolute margin as this range, since all its useful actions may lie near a bound. */
const USUAL_RANGE = 2
/** The rows of a rollout that are sampled, so that the cost does not grow with the rollout's size. */
const SAMPLED_ROWS = 64
/** `atBounds` is a moving average over about this many sampled action values. */
const BOUND_WINDOW = 128
/** An action is stuck if the fraction of its values at one bound exceeds the fraction at the other bound by more than this. */
const STUCK_SHARE = 0.8

export interface EpisodeSigns {
  readonly episodes: number
  readonly lasting: number
  readonly first: { readonly episodeReturn: number; readonly length: number } | null
  readonly returnsDiffer: boolean
  readonly lengthsDiffer: boolean
}

export class Signs {
  /** The share of recent action values at their bounds. Set directly if the actions are seen only in other threads. */
  atBounds = 0
  readonly recorder = new Recorder()
  /** For each continuous action, the recent fraction of its values at the upper bound minus the fraction at the lower bound. */
  readonly #leanings: number[] = []
  #episodes = 0
  #lasting = 0
  #first: EpisodeSigns['first'] = null
  #returnsDiffer = false
  #lengthsDiffer = false
  #hasUnscaledActions = false

  noteEpisode(episodeReturn: number, length: number): void {
    this.#episodes++
    if (length > 1) this.#lasting++
    this.#compare(episodeReturn, length)
  }

  #compare(episodeReturn: number, length: number): void {
    this.#first ??= { episodeReturn, length }
    this.#returnsDiffer ||= episodeReturn !== this.#first.episodeReturn
    this.#lengthsDiffer ||= length !== this.#first.length
  }

  /** Returns a summary of the episodes since the last call, which a shard sends to the first shard's `add`. */
  take(): EpisodeSigns {
    const signs = this.peek()
    this.#episodes = 0
    this.#lasting = 0
    return signs
  }

  peek(): EpisodeSigns {
    return {
      episodes: this.#episodes,
      lasting: this.#lasting,
      first: this.#first,
      returnsDiffer: this.#returnsDiffer,
      lengthsDiffer: this.#lengthsDiffer,
    }
  }

  add({ episodes, lasting, first, returnsDiffer, lengthsDiffer }: EpisodeSigns): void {
    if (first === null) return
    this.#compare(first.episodeReturn, first.length)
    this.#episodes += episodes
    this.#lasting += lasting
    this.#returnsDiffer ||= returnsDiffer
    this.#lengthsDiffer ||= lengthsDiffer
  }

  /** Measures how often a rollout's `actions` [rows, a] lie at the bounds of `space`. The actions are not clipped yet. */
  noteActions(actions: ArrayLike<number>, space: Space): void {
    if (space.kind !== 'box') return
    const { low, high } = space
    this.#hasUnscaledActions = low.some((bound, k) => bound !== -1 || high[k] !== 1)
    // The stride is an odd number of rows, so that it does not always hit the same environment if their number is a power of two.
    const stride = low.length * (Math.ceil(actions.length / low.length / SAMPLED_ROWS) | 1)
    for (let at = 0; at < actions.length; at += stride) {
      for (let k = 0; k < low.length; k++) {
        const place = (actions[at + k]! - low[k]!) / (high[k]! - low[k]!)
        const margin = BOUND_MARGIN * Math.min(1, USUAL_RANGE / (high[k]! - low[k]!))
        const isAtBound = Number.isFinite(high[k]) && high[k]! > low[k]! && (place < margin || place > 1 - margin)
        this.atBounds += (Number(isAtBound) - this.atBounds) / BOUND_WINDOW
        const leaning = this.#leanings[k] ?? 0
        this.#leanings[k] = leaning + ((isAtBound ? Math.sign(place - 0.5) : 0) - leaning) / BOUND_WINDOW
      }
    }
  }

  read(): Omit<LearningSigns, 'window'> {
    const same = this.#returnsDiffer ? null : (this.#first?.episodeReturn ?? null)
    const action = this.#leanings.findIndex((leaning) => Math.abs(leaning) > STUCK_SHARE)
    const stuck = action < 0 ? undefined : ({ action, bound: this.#leanings[action]! > 0 ? 'upper' : 'lower' } as const)
    const lengthsDiffer = this.#lengthsDiffer
    // Equal returns in episodes of different lengths differ once discounted, so there is still something to learn.
    return {
      episodes: this.#episodes,
      lasting: this.#lasting,
      onlyReturn: same === 0 || !lengthsDiffer ? same : null,
      atBounds: this.atBounds,
      stuck,
      hasUnscaledActions: this.#hasUnscaledActions,
      lengthsDiffer,
    }
  }
}
