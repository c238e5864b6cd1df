/**
 * Estimates how long this peer needs for an iteration (a rollout and its updates). The first estimate comes from its step rate limit or its
 * environment's measured step time. Later ones come from the learner's progress while it trains alone, or from the duration of each stage
 * in a gradient-averaging group. All times are scaled to the iteration size in the manifest (`stated`), so that they stay comparable while
 * rollouts grow.
 *
 * A learner is `holding` while it is paused. `throttledMs` is the time of an iteration at the learner's step rate limit.
 */
import { grownSteps } from '../../cooperation/group-growth.ts'
import { TIMING_NOISE } from '../../cooperation/limits.ts'
import { USUAL_COLLECTING } from '../../learn/limits.ts'
import type { GroupDescription } from '../../ports/group.ts'
import type { Progress } from '../../ports/learner.ts'
import { TIME_WEIGHT, TIMED_MS, WARMING_MS } from '../group/limits.ts'

export type Spent = Record<'collecting' | 'updating' | 'waiting', number>

/** The shortest iteration time. It keeps speeds finite if the clock did not advance. */
const LEAST_MS = 0.001

export class Times {
  /** The time that this peer would need for a whole iteration alone. Null until it is known. */
  iterationMs: number | null
  /** The iteration time as last measured outside a group, when this peer had the machine to itself. Undefined if it never was. */
  aloneMs: number | undefined
  /** The running mean of each stage's milliseconds in the current group. Null before the group's second iteration. */
  spent: Spent | null = null
  readonly stated: GroupDescription
  /** The size of the next iteration, before the group enlarges its minibatches. */
  next: GroupDescription
  /** A lower bound on `iterationMs`. A learner with a step rate limit would otherwise appear fast while it catches up after a wait. */
  readonly #leastMs: number
  /** The time that the updates of a whole iteration would take this peer. Null until it has been in a group. */
  #updatingMs: number | null = null
  /** The time and the step count at which the current measurement began. */
  #mark: { readonly atMs: number; readonly steps: number } | null = null
  /** The last three iteration times that were measured outside a group, and the duration of all such measurements. */
  #samples: readonly number[] = []
  #timedMs = 0

  constructor(stated: GroupDescription) {
    this.stated = this.next = stated
    this.#leastMs = stated.throttledMs ?? LEAST_MS
    this.iterationMs = stated.expectedMs === undefined ? null : Math.max(this.#leastMs, stated.expectedMs)
  }

  /** Updates `next` to the learner's current iteration size. */
  resize({ iteration }: Progress): void {
    this.next = iteration ?? this.stated
  }

  /**
   * The size of the next iteration as a multiple of the size in the manifest, if the group enlarges its minibatches by the factor `growth`.
   */
  scale(growth = 1): number {
    return grownSteps(this.next, growth) / this.stated.steps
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
    if (iterationMs === null || !(this.stated.collectsAhead || iterationMs < TIMING_NOISE * this.#leastMs)) return 0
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
    const mark = this.#mark
    if (mark !== null && !holding) {
      if (nowMs - mark.atMs < TIMED_MS || steps <= mark.steps) return
      const ms = Math.max(this.#leastMs, ((nowMs - mark.atMs) * this.stated.steps) / (steps - mark.steps))
      const lastMs = this.#samples.at(-1) ?? Number.POSITIVE_INFINITY
      this.#samples = [...this.#samples.slice(-2), ms]
      this.#timedMs += nowMs - mark.atMs
      const isSteady = Math.max(ms, lastMs) < TIMING_NOISE * Math.min(ms, lastMs)
      if (this.aloneMs !== undefined || isSteady || this.#timedMs >= WARMING_MS)
        this.aloneMs = this.iterationMs = this.#samples.toSorted((a, b) => a - b)[(this.#samples.length - 1) >> 1]!
    }
    this.#mark = holding ? null : { atMs: nowMs, steps }
  }

  /** Discards the current measurements. Call it when this peer joins or leaves a group, or the group's members change. */
  restart(): void {
    this.#mark = this.spent = null
  }

  /** Moves time from `waiting` to `collecting`, up to the time that this peer's step rate limit would have made it sleep anyway. */
  paced({ collecting, updating, waiting }: Spent, ownSteps: number): Spent {
    const sleep = Math.min(waiting, Math.max(0, ((this.stated.throttledMs ?? 0) * ownSteps) / this.stated.steps - collecting - updating))
    return { collecting: collecting + sleep, updating, waiting: waiting - sleep }
  }

  /** Measures an iteration in which this peer made `ownSteps` of the group's `allSteps`. */
  together(spent: Spent, ownSteps: number, allSteps: number): void {
    const { steps } = this.stated
    const workedMs = spent.collecting + spent.updating
    const weight = Math.min(TIME_WEIGHT.most, Math.max(TIME_WEIGHT.least, (workedMs + spent.waiting) / TIME_WEIGHT.perMs))
    // Each sample is capped, so that a single stall does not make the machine look slow.
    const towards = (mean: number, value: number): number => mean + weight * (Math.min(value, 4 * mean + 1) - mean)
    const ms = (workedMs * steps) / ownSteps
    const wasTimed = this.aloneMs !== undefined || this.#updatingMs !== null
    this.iterationMs = Math.max(this.#leastMs, wasTimed ? towards(this.iterationMs!, ms) : ms)
    const updatingMs = (spent.updating * steps) / ownSteps
    this.#updatingMs = towards(this.#updatingMs ?? updatingMs, updatingMs)
    const scale = allSteps / steps
    const stated = { collecting: spent.collecting / scale, updating: spent.updating / scale, waiting: spent.waiting / scale }
    const totalMs = this.groupMs ?? 0
    this.spent ??= stated
    // Samples are capped to limit the effect of a stall. The cap includes a whole iteration's time, so that a mean of 0 can still rise.
    for (const name of ['collecting', 'updating', 'waiting'] as const)
      this.spent[name] += weight * (Math.min(stated[name], 4 * this.spent[name] + totalMs) - this.spent[name])
  }
}
