/**
 * Decides which values are outliers. Distances are measured in ranges, where a range is the largest minus the smallest accepted value.
 * Outliers that keep recurring are real, like a jackpot or a crash penalty, and then pass unchanged.
 */
import type { StateArray } from '../memory.ts'
import { presentRows, strideOf } from './columns.ts'
import { HELD } from './layer.ts'
import type { Span } from './spans.ts'

/**
 * A value more than `ranges` ranges away is an outlier, and is clipped to `kept` ranges. A goal's first reward can be an outlier, so a
 * clipped reward remains a strong signal.
 */
const OUTLIER = { reward: { ranges: 1_000, kept: 1_000 }, observation: { ranges: 100, kept: 10 } }

/**
 * A value more than this many ranges away (a range counting as at least 1) is absurd. The nearest accepted value replaces it, and the user
 * is warned.
 */
const ABSURD_RANGES = 10_000

/**
 * The range to assume while all values have been equal. Equal values say nothing about the scale, so this range is wide enough that the
 * first different value is rarely taken for an outlier.
 */
const UNKNOWN_RANGE = 10_000

/**
 * Outliers are accepted as real once they have appeared on `real` separate occasions. All outliers of one episode, and all within `steps`
 * steps of an occasion's start, count as that one occasion. A high reward needs only `jackpot` occasions, because a
 * policy that is not paid for an action soon stops trying it.
 */
const OCCASION = { real: 3, jackpot: 2, steps: 100 }

/**
 * The steps after which earlier occasions of an outlier are forgotten. Rewards are remembered longer, because a rare reward can decide the
 * policy, whereas the normaliser clips a rare observation anyway. Long episodes add to these steps.
 */
const REMEMBERED_STEPS = { reward: 100_000, observation: 1_000, runaway: 1_000 }

/**
 * An episode may leave the earlier episodes' range by more than `ranges` only in one jump, so that values which double at each step cannot
 * widen the range for each other. The episode has run away once it is `runaway` times as far as that jump. While it is within `near`
 * ranges, a value that is `sudden` times further is the jump instead, like a goal's reward after rising ones.
 */
const JUMP = { ranges: 3, near: 10, sudden: 30, runaway: 100 }

export interface ScreenClock {
  /** The wrapper's step count, in the only element. */
  readonly steps: Float64Array
  longestEpisode: number
}

interface Range {
  readonly low: number
  readonly high: number
}

/** What a running episode has done to the range of one element. `low` and `high` are the range before that. */
interface Excursion extends Range {
  /** The distance of the jump, or 0 before it. */
  jump: number
  /** The largest distance of any value, also of a replaced one. */
  farthest: number
  isCounted: boolean
  hasRunAway: boolean
}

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
  readonly #low: Float32Array
  readonly #high: Float32Array
  readonly #occasions: Uint8Array
  /** The step at which the last occasion began. */
  readonly #since: Float64Array
  /** By row and element. They are not saved, so a restored episode may jump once more. */
  readonly #excursions: (Map<number, Excursion> | undefined)[] = []

  /** A row's flag in `held` is set when one of its values is held at the range from before its episode. */
  constructor(
    kind: 'reward' | 'observation',
    spans: readonly Span[],
    clock: ScreenClock,
    warn: (message: string) => void,
    held: Uint8Array,
  ) {
    const count = spans.reduce((sum, span) => sum + rangesOf(span), 0)
    this.#kind = kind
    this.#spans = spans
    this.#clock = clock
    this.#warn = warn
    this.#held = held
    this.#low = new Float32Array(count).fill(Number.POSITIVE_INFINITY)
    this.#high = new Float32Array(count).fill(Number.NEGATIVE_INFINITY)
    this.#occasions = new Uint8Array(count)
    this.#since = new Float64Array(count).fill(Number.NEGATIVE_INFINITY)
    this.memory = [this.#low, this.#high, this.#occasions, this.#since]
  }

  beginEpisode(row: number): void {
    this.#excursions[row] = undefined
  }

  /** Replaces the outliers of `row`, which begins at `values[from]`. Returns whether one of them was absurd. */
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
    const isFar = far > JUMP.ranges && this.#clock.steps[0]! > OCCASION.steps
    const isJump = isFar && (jump === 0 || (farthest < JUMP.near && far > JUMP.sudden * farthest))
    excursion.farthest = Math.max(farthest, far)
    if (isJump) excursion.jump = far
    else if (isFar && far > JUMP.runaway * jump) {
      values[at] = nearestIn(excursion, value)
      this.#held[row] = HELD.runaway
      if (!excursion.hasRunAway) this.#takeBack(i, excursion, this.#text(value, excursion, element, 'the values of earlier episodes'))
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

  /** Forgets the jump of an episode that has run away, unless such episodes keep coming. */
  #takeBack(i: number, excursion: Excursion, warning: string): void {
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
    this.#occasions[i] = passed > Math.max(rememberedSteps, 2 * longestEpisode) ? 1 : (this.#occasions[i]! % OCCASION.real) + 1
    if (this.#occasions[i]! < occasions) return false
    this.#occasions[i] = 0
    return true
  }

  #rangeOf(i: number): Range {
    return { low: this.#low[i]!, high: this.#high[i]! }
  }

  /** An element that has hardly moved yet, such as a velocity at rest, says little about its scale, so an observation's width is at least 1. */
  #widthOf({ low, high }: Range): number {
    return Math.max(this.#kind === 'observation' ? 1 : 0, high - low || UNKNOWN_RANGE)
  }

  #excursionOf(row: number, i: number): Excursion {
    const ofRow = this.#excursions[row] ?? new Map<number, Excursion>()
    this.#excursions[row] = ofRow
    if (!ofRow.has(i)) ofRow.set(i, { ...this.#rangeOf(i), jump: 0, farthest: 0, isCounted: false, hasRunAway: false })
    return ofRow.get(i)!
  }

  #text(value: number, { low, high }: Range, element: number, earlier: string): string {
    const short = (number: number) => Number(number.toPrecision(4)).toLocaleString('en-US', { maximumSignificantDigits: 4 })
    const what = this.#kind === 'reward' ? `the reward ${short(value)}` : `${short(value)} as element ${element} of an observation`
    return `gave ${what}, although ${earlier} lay between ${short(low)} and ${short(high)}. Training used the nearer of these instead, and takes such values as real if they keep coming. If the value is a fault, correct the environment.`
  }
}

function nearestIn({ low, high }: Range, value: number): number {
  return Math.min(high, Math.max(low, value))
}

function distanceFrom(range: Range, value: number): number {
  return Math.abs(value - nearestIn(range, value))
}
