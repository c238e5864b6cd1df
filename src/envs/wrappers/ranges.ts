/**
 * Decides which values are outliers. Distances are measured in ranges, where a range is the largest minus the smallest accepted value.
 * Outliers that keep recurring are real, like a jackpot or a crash penalty, and then pass unchanged.
 */

import { presentRows, strideOf } from '../contract/columns.ts'
import type { StateArray } from '../contract/memory.ts'
import type { Span } from '../contract/spans.ts'
import { HELD } from './layer.ts'

/**
 * A value that lies more than `ranges` times the accepted range's width outside that range is an outlier, and is clipped to `kept` widths
 * outside. The first reward for reaching a goal can be an outlier, so a clipped reward remains a strong signal.
 */
const OUTLIER = { reward: { ranges: 1_000, kept: 1_000 }, observation: { ranges: 100, kept: 10 } }

/**
 * A value that lies more than this many widths outside the accepted range (a width counting as at least 1) is called absurd. The nearest
 * accepted value replaces an absurd value, and the user is warned.
 */
const ABSURD_RANGES = 10_000

/**
 * The range to assume while all values have been equal. Equal values say nothing about the scale, so this range is wide enough that the
 * first different value is rarely taken for an outlier.
 */
const UNKNOWN_RANGE = 10_000

/**
 * Outliers are accepted as real once they have appeared on `real` separate occasions. All outliers of one episode, and all outliers within
 * `steps` steps of an occasion's start, count as one occasion. A high reward needs only `jackpot` occasions, because a policy that is not
 * rewarded for an action soon stops trying that action.
 */
const OCCASION = { real: 3, jackpot: 2, steps: 100 }

/**
 * The number of steps after which earlier occasions of an outlier are forgotten. Rewards are remembered longer, because a rare reward can
 * decide the policy, whereas the normaliser clips a rare observation anyway. `runaway` is for episodes whose values diverge (see JUMP).
 * With long episodes, the limit is at least twice the longest episode.
 */
const REMEMBERED_STEPS = { reward: 100_000, observation: 1_000, runaway: 1_000 }

/**
 * Limits how fast values may grow within an episode, so that a diverging simulation cannot widen the accepted range step by step. Distances
 * are in widths of the range from earlier episodes. An episode may go more than `ranges` widths outside that range only once, which is
 * called its jump. The episode has "run away" once a value is `runaway` times as far out as the jump. While the episode has stayed within
 * `near` widths, a value that is `sudden` times farther out than all its earlier values becomes the jump instead, like a goal's reward
 * after rising rewards.
 */
const JUMP = { ranges: 3, near: 10, sudden: 30, runaway: 100 }

/**
 * An episode is suspect once a value lies more than this many widths outside the range of earlier episodes, however narrow that range is.
 * Its later observations are left out of the statistics, where a fault would squash the inputs of all other episodes. An accepted value
 * widens the range, so a value that is only rare counts in full from its second episode on.
 */
const SUSPECT_RANGES = 3

export interface ScreenClock {
  /** The number of vector steps so far, as an array of one element so that it can be saved with the wrapper's state. */
  readonly steps: Float64Array
  /** The most steps that an episode has had, likewise as an array of one element. */
  readonly longestEpisode: Float64Array
}

interface Range {
  readonly low: number
  readonly high: number
}

/**
 * Records how far a running episode has left the accepted range of one element. `low` and `high` are the range from before the episode
 * first left it.
 */
interface Excursion extends Range {
  /** How far outside the range the episode's one allowed jump went (see JUMP), in widths of the range. 0 before the jump. */
  jump: number
  /** How far outside the range any value of the episode has been, including replaced values, in widths of the range. */
  farthest: number
  isCounted: boolean
  hasRunAway: boolean
}

/** The numbers of one saved excursion: its row, its element, and each of its fields. */
const EXCURSION_NUMBERS = 8

/** The number of ranges that are kept for an observation part: one per column of a table, and otherwise one per element. */
export function rangesOf({ size, rows }: Span): number {
  return rows?.columns ?? size
}

/** The range of accepted values for each screened element of a row. */
export class Ranges {
  readonly memory: readonly StateArray[]
  readonly #kind: 'reward' | 'observation'
  readonly #spans: readonly Span[]
  readonly #clock: ScreenClock
  readonly #warn: (message: string) => void
  readonly #held: Uint8Array
  readonly #elementText: (element: number) => string
  readonly #low: Float32Array
  readonly #high: Float32Array
  readonly #occasions: Uint8Array
  /** For each element, the step at which its last counted outlier occurred. */
  readonly #since: Float64Array
  /** The excursions of the running episodes, by row and element. */
  readonly #excursions: (Map<number, Excursion> | undefined)[] = []
  /** For each row, 1 if its running episode is suspect (see SUSPECT_RANGES). */
  readonly #suspect: Uint8Array

  /** A row's entry in `held` is set to a value of HELD when one of the row's values is clipped to the range from before its episode. */
  constructor(
    kind: 'reward' | 'observation',
    spans: readonly Span[],
    clock: ScreenClock,
    warn: (message: string) => void,
    held: Uint8Array,
    elementText: (element: number) => string = String,
  ) {
    const count = spans.reduce((sum, span) => sum + rangesOf(span), 0)
    this.#kind = kind
    this.#spans = spans
    this.#clock = clock
    this.#warn = warn
    this.#held = held
    this.#elementText = elementText
    this.#suspect = new Uint8Array(held.length)
    this.#low = new Float32Array(count).fill(Number.POSITIVE_INFINITY)
    this.#high = new Float32Array(count).fill(Number.NEGATIVE_INFINITY)
    this.#occasions = new Uint8Array(count)
    this.#since = new Float64Array(count).fill(Number.NEGATIVE_INFINITY)
    this.memory = [this.#low, this.#high, this.#occasions, this.#since]
  }

  beginEpisode(row: number): void {
    this.#excursions[row] = undefined
    this.#suspect[row] = 0
  }

  isSuspect(row: number): boolean {
    return this.#suspect[row] === 1
  }

  /** Each row's flag of suspicion, and then the excursions of all running episodes, as EXCURSION_NUMBERS numbers each. */
  saveExcursions(): Float64Array {
    const numbers = [...this.#suspect]
    for (const [row, ofRow] of this.#excursions.entries())
      for (const [i, { low, high, jump, farthest, isCounted, hasRunAway }] of ofRow ?? [])
        numbers.push(row, i, low, high, jump, farthest, Number(isCounted), Number(hasRunAway))
    return Float64Array.from(numbers)
  }

  /** Replaces the excursions of all running episodes with the result of `saveExcursions`. */
  restoreExcursions(numbers: Float64Array): void {
    this.#excursions.length = 0
    this.#suspect.set(numbers.subarray(0, this.#suspect.length))
    for (let at = this.#suspect.length; at < numbers.length; at += EXCURSION_NUMBERS) {
      const [row = 0, i = 0, low, high, jump, farthest, ...flags] = numbers.subarray(at, at + EXCURSION_NUMBERS)
      const [isCounted, hasRunAway] = flags.map(Boolean)
      Object.assign(this.#excursionOf(row, i), { low, high, jump, farthest, isCounted, hasRunAway })
    }
  }

  /**
   * Replaces the outliers of `row`, which begins at `values[from]`. Returns true if a value was absurd (see ABSURD_RANGES), or belonged to
   * an episode that has run away (see JUMP).
   */
  screen(values: Float32Array, from: number, row: number): boolean {
    const low = this.#low
    const high = this.#high
    let isAbsurd = false
    let first = 0
    for (const span of this.#spans) {
      const { rows } = span
      const end = first + rangesOf(span)
      let start = from + span.from
      for (let left = rows ? presentRows(values, start, rows) : 1; left > 0; left--, start += rows ? strideOf(rows) : 0) {
        for (let i = first, at = start; i < end; i++, at++) {
          const value = values[at]!
          if (value < low[i]! || value > high[i]!) isAbsurd = this.#judge(values, at, i, at - from, row) || isAbsurd
        }
      }
      first = end
    }
    return isAbsurd
  }

  /** Accepts or replaces a value that lies outside range `i`. `element` is its index in the row. Returns true if the value was absurd. */
  #judge(values: Float32Array, at: number, i: number, element: number, row: number): boolean {
    const [value, now] = [values[at]!, this.#rangeOf(i)]
    if (now.low > now.high) return this.#accept(i, value)
    const excursion = this.#excursionOf(row, i)
    const [far, { jump, farthest }] = [distanceFrom(excursion, value) / this.#widthOf(excursion), excursion]
    const knowsRanges = this.#clock.steps[0]! > OCCASION.steps
    const isSuspect = knowsRanges && distanceFrom(excursion, value) > SUSPECT_RANGES * exactWidthOf(excursion)
    // A part that the actor does not read must not decide which observations enter the actor's statistics.
    if (isSuspect && !this.#spans.findLast(({ from }) => from <= element)!.isCriticOnly) this.#suspect[row] = 1
    const isFar = far > JUMP.ranges && knowsRanges
    const isJump = isFar && (jump === 0 || (farthest < JUMP.near && far > JUMP.sudden * farthest))
    excursion.farthest = Math.max(farthest, far)
    if (isJump) excursion.jump = far
    else if (isFar && far > JUMP.runaway * jump) {
      values[at] = nearestIn(excursion, value)
      this.#held[row] = HELD.runaway
      if (!excursion.hasRunAway) this.#restoreRange(i, excursion, this.#text(value, excursion, element, 'the values of earlier episodes'))
      return true
    }
    const [nearest, distance, width] = [nearestIn(now, value), distanceFrom(now, value), this.#widthOf(now)]
    const { ranges, kept } = OUTLIER[this.#kind]
    if (distance <= ranges * width || excursion.hasRunAway) {
      if (!isFar || isJump) return this.#accept(i, value)
      values[at] = nearestIn(excursion, value)
      this.#held[row] ||= HELD.step
      return false
    }
    const counted = this.#since[i]
    const occasions = this.#kind === 'reward' && value > now.high ? OCCASION.jackpot : OCCASION.real
    if (this.#isReal(i, excursion, occasions, REMEMBERED_STEPS[this.#kind])) return this.#accept(i, value)
    const isAbsurd = distance > ABSURD_RANGES * Math.max(1, width)
    values[at] = isAbsurd ? nearest : nearest + Math.sign(value - nearest) * kept * width
    if (isAbsurd && this.#since[i] !== counted) this.#warn(this.#text(value, now, element, 'all earlier values'))
    return isAbsurd
  }

  #accept(i: number, value: number): false {
    this.#low[i] = Math.min(this.#low[i]!, value)
    this.#high[i] = Math.max(this.#high[i]!, value)
    return false
  }

  /**
   * Warns that an episode's values have diverged, and restores range `i` to what it was before that episode. If such episodes keep
   * recurring, the wider range is kept.
   */
  #restoreRange(i: number, excursion: Excursion, warning: string): void {
    excursion.hasRunAway = true
    this.#warn(warning)
    if (this.#isReal(i, excursion, OCCASION.real, REMEMBERED_STEPS.runaway)) return
    this.#low[i] = excursion.low
    this.#high[i] = excursion.high
  }

  /** Counts an outlier of element `i`, and returns true if outliers have recurred often enough to be real. */
  #isReal(i: number, excursion: Excursion, occasions: number, rememberedSteps: number): boolean {
    const { steps, longestEpisode } = this.#clock
    const passed = steps[0]! - this.#since[i]!
    if (passed < OCCASION.steps || excursion.isCounted) return false
    excursion.isCounted = true
    this.#since[i] = steps[0]!
    this.#occasions[i] = passed > Math.max(rememberedSteps, 2 * longestEpisode[0]!) ? 1 : (this.#occasions[i]! % OCCASION.real) + 1
    if (this.#occasions[i]! < occasions) return false
    this.#occasions[i] = 0
    return true
  }

  #rangeOf(i: number): Range {
    return { low: this.#low[i]!, high: this.#high[i]! }
  }

  /**
   * The width of a range, which is at least 1 for an observation. An element that has hardly moved yet, such as a velocity at rest, says
   * little about its scale.
   */
  #widthOf(range: Range): number {
    return Math.max(this.#kind === 'observation' ? 1 : 0, exactWidthOf(range))
  }

  #excursionOf(row: number, i: number): Excursion {
    const ofRow = this.#excursions[row] ?? new Map<number, Excursion>()
    this.#excursions[row] = ofRow
    if (!ofRow.has(i)) ofRow.set(i, { ...this.#rangeOf(i), jump: 0, farthest: 0, isCounted: false, hasRunAway: false })
    return ofRow.get(i)!
  }

  #text(value: number, { low, high }: Range, element: number, earlier: string): string {
    const short = (number: number) => Number(number.toPrecision(4)).toLocaleString('en-US', { maximumSignificantDigits: 4 })
    const what =
      this.#kind === 'reward' ? `the reward ${short(value)}` : `${short(value)} as element ${this.#elementText(element)} of an observation`
    return `gave ${what}, although ${earlier} lay between ${short(low)} and ${short(high)}. Training used the nearer of these instead, and takes such values as real if they keep coming. If the value is a fault, correct the environment.`
  }
}

function exactWidthOf({ low, high }: Range): number {
  return high - low || UNKNOWN_RANGE
}

function nearestIn({ low, high }: Range, value: number): number {
  return Math.min(high, Math.max(low, value))
}

function distanceFrom(range: Range, value: number): number {
  return Math.abs(value - nearestIn(range, value))
}
