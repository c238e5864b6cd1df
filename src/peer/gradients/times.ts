/** What an iteration costs this peer: alone, from its learner's progress, and in a group, from the time of each stage. */
import type { GroupDescription } from '../../ports/group.ts'
import type { Progress } from '../../ports/learner.ts'
import { TIME_WEIGHT, TIMED_MS } from './limits.ts'

export type Spent = Record<'collecting' | 'updating' | 'waiting', number>

/** Keeps speeds finite where a clock saw no time pass. */
const LEAST_MS = 0.001

export class Times {
  /** Of a whole iteration without other members; null: not known yet. */
  iterationMs: number | null = null
  /** The same as it was last timed outside a group, where it had the machine to itself. */
  aloneMs = Number.POSITIVE_INFINITY
  /** Milliseconds of recent iterations in the present group; null before its second. */
  spent: Spent | null = null
  readonly #steps: number
  /** A throttled learner that has waited for others is not held back, and would seem fast. */
  readonly #leastMs: number
  #mark: { readonly atMs: number; readonly steps: number } | null = null

  constructor({ steps, throttledMs = LEAST_MS }: GroupDescription) {
    this.#leastMs = throttledMs
    this.#steps = steps
  }

  get groupMs(): number | undefined {
    return this.spent === null ? undefined : this.spent.collecting + this.spent.updating + this.spent.waiting
  }

  alone({ steps, holding }: Progress, nowMs: number): void {
    const mark = this.#mark
    if (mark !== null && !holding) {
      if (nowMs - mark.atMs < TIMED_MS || steps === mark.steps) return
      const ms = ((nowMs - mark.atMs) * this.#steps) / (steps - mark.steps)
      this.aloneMs = this.iterationMs = (ms + (this.iterationMs ?? ms)) / 2
    }
    this.#mark = holding ? null : { atMs: nowMs, steps }
  }

  /** What was measured so far says nothing of what follows: it joins or leaves a group, or its members change. */
  restart(): void {
    this.#mark = this.spent = null
  }

  together(spent: Spent, ownSteps: number): void {
    // One pause is not a slow machine.
    const towards = (mean: number, value: number) => mean + TIME_WEIGHT * (Math.min(value, 4 * mean + 1) - mean)
    const ms = ((spent.collecting + spent.updating) * this.#steps) / ownSteps
    this.iterationMs = Math.max(this.#leastMs, towards(this.iterationMs ?? ms, ms))
    this.spent ??= spent
    for (const name of ['collecting', 'updating', 'waiting'] as const) this.spent[name] = towards(this.spent[name], spent[name])
  }
}
