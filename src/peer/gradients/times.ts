/**
 * Measures how long this peer needs for an iteration (a rollout and its updates): from the learner's progress when it trains alone, and
 * from the duration of each stage when it is in a gradient-averaging group. Times are those of an iteration of the size that the
 * manifest states, so that they stay comparable while rollouts grow.
 */
import { TIMING_NOISE } from '../../cooperation/limits.ts'
import { USUAL_COLLECTING } from '../../learn/limits.ts'
import type { GroupDescription } from '../../ports/group.ts'
import type { Progress } from '../../ports/learner.ts'
import { DEADLINE, TIME_WEIGHT, TIMED_MS, WARMING_MS } from '../group/limits.ts'

export type Spent = Record<'collecting' | 'updating' | 'waiting', number>

/** The shortest iteration time. It keeps speeds finite if the clock did not advance. */
const LEAST_MS = 0.001

export class Times {
  /** The time that this peer would need for a whole iteration alone. Null until it is measured. */
  iterationMs: number | null = null
  /** The iteration time as last measured outside a group, when this peer had the machine to itself. */
  aloneMs = Number.POSITIVE_INFINITY
  /** The running mean of each stage's milliseconds in the current group. Null before the group's second iteration. */
  spent: Spent | null = null
  readonly #stated: GroupDescription
  #next: GroupDescription
  readonly #steps: number
  /**
   * A lower bound on `iterationMs`. A throttled learner would otherwise appear fast: it makes a rollout at full speed and sleeps afterwards,
   * and it does not sleep at all if it has been waiting for others.
   */
  readonly #leastMs: number
  readonly #collectsAhead: boolean
  /** The time that the updates of a whole iteration would take this peer. Null until it has been in a group. */
  #updatingMs: number | null = null
  #mark: { readonly atMs: number; readonly steps: number } | null = null
  /** The last three iteration times that were measured outside a group, and the duration of all such measurements. */
  #samples: readonly number[] = []
  #timedMs = 0
  /** The step count outside a group, and when it last rose. */
  #stepped = { steps: 0, atMs: Number.NEGATIVE_INFINITY }

  constructor(stated: GroupDescription) {
    const { steps, throttledMs = LEAST_MS, collectsAhead = false } = stated
    this.#stated = this.#next = stated
    this.#collectsAhead = collectsAhead
    this.#leastMs = throttledMs
    this.#steps = steps
  }

  /** Follows the size of the learner's iterations. */
  resize({ iteration }: Progress): void {
    this.#next = iteration ?? this.#stated
  }

  /** The size of the group's next iteration, as a multiple of the stated one. */
  get scale(): number {
    return this.#next.steps / this.#steps
  }

  /** The updates and all-reduces that the steps of a stated iteration take now. */
  get work(): GroupDescription {
    const { updates, exchanges } = this.#next
    // Each iteration also has one exchange of the members' statuses, which `exchanges` does not count.
    return { ...this.#stated, updates: updates / this.scale, exchanges: (1 + exchanges) / this.scale - 1 }
  }

  get groupMs(): number | undefined {
    return this.spent === null ? undefined : this.spent.collecting + this.spent.updating + this.spent.waiting
  }

  /**
   * The fraction of this peer's iteration that can pass during all-reduces: collecting the next rollout, or waiting for its step rate
   * limit.
   */
  get overlap(): number {
    const { iterationMs } = this
    if (iterationMs === null || !(this.#collectsAhead || iterationMs < TIMING_NOISE * this.#leastMs)) return 0
    return this.#updatingMs === null ? USUAL_COLLECTING : Math.max(0, 1 - this.#updatingMs / iterationMs)
  }

  /**
   * Measures the iteration time from the learner's progress outside a group. Too long a time would make any group look worthwhile, and
   * could not be corrected once this peer is a member. So the first result waits until the process has warmed up, and the median leaves out
   * a single stall.
   */
  alone(progress: Progress, nowMs: number): void {
    const { steps, holding } = progress
    this.resize(progress)
    if (steps > this.#stepped.steps) this.#stepped = { steps, atMs: nowMs }
    const mark = this.#mark
    if (mark !== null && !holding) {
      // A throttled learner sleeps between rollouts, so only whole rollouts show its speed.
      const leastSteps = this.scale * this.#leastMs > TIMED_MS ? this.scale * this.#steps : 1
      if (nowMs - mark.atMs < TIMED_MS || steps - mark.steps < leastSteps) return
      const ms = Math.max(this.#leastMs, ((nowMs - mark.atMs) * this.#steps) / (steps - mark.steps))
      const lastMs = this.#samples.at(-1) ?? Number.POSITIVE_INFINITY
      this.#samples = [...this.#samples.slice(-2), ms]
      this.#timedMs += nowMs - mark.atMs
      const isSteady = Math.max(ms, lastMs) < TIMING_NOISE * Math.min(ms, lastMs)
      if (this.iterationMs !== null || isSteady || this.#timedMs >= WARMING_MS)
        this.aloneMs = this.iterationMs = this.#samples.toSorted((a, b) => a - b)[(this.#samples.length - 1) >> 1]!
    }
    this.#mark = holding ? null : { atMs: nowMs, steps }
  }

  /**
   * How long a throttled learner will still sleep for the last rollout that it made alone. It is 0 for a throttle so short that a group
   * would wait for it anyway.
   */
  owedMs(nowMs: number): number {
    const sleepMs = this.scale * this.#leastMs
    return sleepMs > DEADLINE.leastMs ? Math.max(0, this.#stepped.atMs + sleepMs - nowMs) : 0
  }

  /** Discards the current measurements. Call it when this peer joins or leaves a group, or the group's members change. */
  restart(): void {
    this.#mark = this.spent = null
  }

  together(spent: Spent, ownSteps: number): void {
    // Each sample is capped, so that a single stall does not make the machine look slow.
    const towards = (mean: number, value: number) => mean + TIME_WEIGHT * (Math.min(value, 4 * mean + 1) - mean)
    const ms = ((spent.collecting + spent.updating) * this.#steps) / ownSteps
    this.iterationMs = Math.max(this.#leastMs, towards(this.iterationMs ?? ms, ms))
    const updatingMs = (spent.updating * this.#steps) / ownSteps
    this.#updatingMs = towards(this.#updatingMs ?? updatingMs, updatingMs)
    const stated = { collecting: spent.collecting / this.scale, updating: spent.updating / this.scale, waiting: spent.waiting / this.scale }
    this.spent ??= stated
    for (const name of ['collecting', 'updating', 'waiting'] as const) this.spent[name] = towards(this.spent[name], stated[name])
  }
}
