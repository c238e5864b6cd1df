/**
 * What changes with the number of peers. The factor on this peer's learning rate, by how many others it averages with: the distinct authors whose snapshots it mixed in its last
 * RATE_MEMORY_ROUNDS rounds and that are still there. Where replicas drift apart farther than is good, averaging does not reduce the noise of their
 * updates; then the factor is 1, as for a peer alone. The learner is told when the factor changes, and applies it from the next update on.
 */
import { nextRateFactor, type RateRule, shrinkFor } from '../../average/rate.ts'
import type { Learner } from '../../ports/learner.ts'
import type { PeerId } from '../../ports/network.ts'
import { RATE_MEMORY_ROUNDS } from './limits.ts'

export interface RateOptions {
  readonly rule: RateRule | null
  /** How many times smaller rollouts and batches may get; 1: they stay. */
  readonly shrink: number
  readonly learner: Pick<Learner, 'setRateFactor' | 'setShrink'>
  /** Own rounds so far. */
  readonly rounds: () => number
  /** Has it not left, fallen silent or been muted? */
  readonly isThere: (author: PeerId) => boolean
  /** Does averaging take noise away: do replicas stay close, and learn from different samples? */
  readonly together: () => boolean
}

export class Rate {
  readonly #options: RateOptions
  /** In which own round an author was mixed last. */
  readonly #lastMixed = new Map<PeerId, number>()
  #factor = 1
  #shrink = 1

  constructor(options: RateOptions) {
    this.#options = options
  }

  get factor(): number {
    return this.#factor
  }

  /** Before the first update, with so many peers there already: the first rollout need not be longer than those that follow. */
  async begin(peers: number): Promise<void> {
    this.#shrink = shrinkFor(peers, this.#options.shrink)
    // A checkpoint may have been written in larger company.
    if (this.#options.shrink > 1) await this.#options.learner.setShrink(this.#shrink)
  }

  /** After a mix with these authors; with none, after a round in which no other peer was there. `within` a round the factor does not rise. */
  async mixed(authors: readonly PeerId[], within = false): Promise<void> {
    const { rule, shrink, learner, rounds, isThere, together } = this.#options
    if (rule === null && shrink === 1) return
    const now = rounds()
    for (const author of authors) this.#lastMixed.set(author, now)
    for (const [author, round] of this.#lastMixed) {
      if (now - round >= RATE_MEMORY_ROUNDS || !isThere(author)) this.#lastMixed.delete(author)
    }
    const peers = together() ? 1 + this.#lastMixed.size : 1
    const times = shrinkFor(peers, shrink)
    if (times < this.#shrink || (times > this.#shrink && !within)) {
      this.#shrink = times
      await learner.setShrink(times)
    }
    const next = nextRateFactor(this.#factor, peers, rule)
    if (next === this.#factor || (within && next > this.#factor)) return
    this.#factor = next
    await learner.setRateFactor(next)
  }
}
