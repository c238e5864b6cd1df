/**
 * Measures the share of a learner's time that goes into collecting, which is the work that other peers can take over with shared replay.
 * Collecting time is counted only when the updates that follow it are done, so the share does not swing within a long rollout. Old
 * measurements decay, so the share follows peers that join and leave.
 */
import { pow } from '../util/maths.ts'
import { COLLECTING_MEMORY_MS } from './limits.ts'

export class CollectingTime {
  #collectingMs = 0
  #learningMs = 0
  /** The collecting time since the last updates. */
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

  /** The collecting time as a fraction of the total. Null before the first updates, and if actor threads do the collecting. */
  get share(): number | null {
    return this.#collectingMs === 0 ? null : this.#collectingMs / (this.#collectingMs + this.#learningMs)
  }
}
