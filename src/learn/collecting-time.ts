/**
 * How much of a learner's time goes into its environments, where peers collect together: what another peer would take part of. Collecting counts once
 * the updates that it was for are made, so the share does not swing within a long rollout. Old times are forgotten, so that it follows peers that come
 * and go.
 */
import { pow } from '../util/maths.ts'
import { COLLECTING_MEMORY_MS } from './limits.ts'

export class CollectingTime {
  #collectingMs = 0
  #learningMs = 0
  /** Collecting since the last updates. */
  #openMs = 0

  collected(ms: number): void {
    this.#openMs += ms
  }

  learned(ms: number): void {
    const kept = pow(0.5, (this.#openMs + ms) / COLLECTING_MEMORY_MS)
    this.#collectingMs = kept * this.#collectingMs + this.#openMs
    this.#learningMs = kept * this.#learningMs + ms
    this.#openMs = 0
  }

  /** From 0 to 1; null before the first updates, and where other threads collect. */
  get share(): number | null {
    return this.#collectingMs === 0 ? null : this.#collectingMs / (this.#collectingMs + this.#learningMs)
  }
}
