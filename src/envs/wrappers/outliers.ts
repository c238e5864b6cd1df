/**
 * The wrapper screenOutliers. In training, a reward or observation element that lies far outside all earlier values is replaced before any
 * statistic, replay buffer or network sees it. Outliers that keep recurring are real, like a jackpot or a crash penalty, and then pass
 * unchanged. Distances are measured in ranges, where a range is the largest minus the smallest accepted value. Images are not screened, and
 * the rows of a table share the range of each column.
 */
import type { StateArray } from '../memory.ts'
import { refuseOptions } from '../options.ts'
import type { VectorEnvironment } from '../types.ts'
import { presentRows, strideOf } from './columns.ts'
import { changingObservations, type Layer, overlay, type WrapContext } from './layer.ts'
import { type Span, spansOf } from './spans.ts'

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
 * Outliers are accepted as real once they have appeared on `real` separate occasions. All outliers within `steps` steps of an occasion's
 * start count as that one occasion, like the steps of one diverged episode. A high reward needs only `jackpot` occasions, because a
 * policy that is not paid for an action soon stops trying it.
 */
const OCCASION = { real: 3, jackpot: 2, steps: 100 }

/**
 * The steps after which earlier occasions of an outlier are forgotten. Rewards are remembered longer, because a rare reward can decide the
 * policy, whereas the normaliser clips a rare observation anyway.
 */
const REMEMBERED_STEPS = { reward: 100_000, observation: 1_000 }

/** An observation part with more elements than this counts as an image, and is not screened. */
const MAX_SCREENED_VALUES = 1_024

export function screenOutliers(inner: VectorEnvironment, options: Readonly<Record<string, unknown>>, { training }: WrapContext): Layer {
  refuseOptions('screenOutliers', options)
  if (training === null) return { environment: inner }
  const width = inner.observationSpace.low.length
  const spans = spansOf(inner.observationSpace).filter((span) => span.kind === 'vector' && rangesOf(span) <= MAX_SCREENED_VALUES)
  const steps = new Float64Array(1)
  const rewards = new Ranges('reward', [{ kind: 'vector', from: 0, size: 1, shape: [1] }], steps, training.warn)
  const observations = new Ranges('observation', spans, steps, training.warn)
  const rawRewards = new Float32Array(inner.count)
  const changes = changingObservations(inner, (values, row) => observations.screen(values, row * width))
  const environment = overlay(
    inner,
    {
      ...changes,
      step(actions, out) {
        steps[0]!++
        changes.step!(actions, out)
        for (let row = 0; row < rawRewards.length; row++) {
          const reward = out.rewards[row]!
          rawRewards[row] = rewards.screen(out.rewards, row) ? out.rewards[row]! : reward
        }
      },
    },
    [steps, ...rewards.memory, ...observations.memory],
  )
  return { environment, rawRewards }
}

function rangesOf({ size, rows }: Span): number {
  return rows?.columns ?? size
}

/** The range of accepted values for each screened element of a row. */
class Ranges {
  readonly memory: readonly StateArray[]
  readonly #kind: 'reward' | 'observation'
  readonly #spans: readonly Span[]
  readonly #steps: Float64Array
  readonly #warn: (message: string) => void
  readonly #low: Float32Array
  readonly #high: Float32Array
  readonly #occasions: Uint8Array
  /** The step at which the last occasion began. */
  readonly #since: Float64Array

  /** `steps` holds the wrapper's step count in its only element. */
  constructor(kind: 'reward' | 'observation', spans: readonly Span[], steps: Float64Array, warn: (message: string) => void) {
    const count = spans.reduce((sum, span) => sum + rangesOf(span), 0)
    this.#kind = kind
    this.#spans = spans
    this.#steps = steps
    this.#warn = warn
    this.#low = new Float32Array(count).fill(Number.POSITIVE_INFINITY)
    this.#high = new Float32Array(count).fill(Number.NEGATIVE_INFINITY)
    this.#occasions = new Uint8Array(count)
    this.#since = new Float64Array(count).fill(Number.NEGATIVE_INFINITY)
    this.memory = [this.#low, this.#high, this.#occasions, this.#since]
  }

  /** Replaces the outliers of the row that begins at `values[from]`. Returns whether one of them was absurd. */
  screen(values: Float32Array, from: number): boolean {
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
          if (value < low[i]! || value > high[i]!) isAbsurd = this.#judge(values, at, i, at - from) || isAbsurd
        }
      }
      first = end
    }
    return isAbsurd
  }

  /** Accepts or replaces a value that lies outside range `i`. `element` is its index in the row. Returns true if the value was absurd. */
  #judge(values: Float32Array, at: number, i: number, element: number): boolean {
    const [value, low, high] = [values[at]!, this.#low[i]!, this.#high[i]!]
    const nearest = Math.min(high, Math.max(low, value))
    const distance = Math.abs(value - nearest)
    // An element that has hardly moved yet, such as a velocity at rest, says little about its scale, so an observation's range counts as at
    // least 1.
    const range = Math.max(this.#kind === 'observation' ? 1 : 0, high - low || UNKNOWN_RANGE)
    const { ranges, kept } = OUTLIER[this.#kind]
    if (
      low > high ||
      distance <= ranges * range ||
      this.#isReal(i, this.#kind === 'reward' && value > high ? OCCASION.jackpot : OCCASION.real)
    ) {
      this.#low[i] = Math.min(low, value)
      this.#high[i] = Math.max(high, value)
      return false
    }
    const isAbsurd = distance > ABSURD_RANGES * Math.max(1, range)
    values[at] = isAbsurd ? nearest : nearest + Math.sign(value - nearest) * kept * range
    if (isAbsurd && this.#since[i] === this.#steps[0]) this.#warn(this.#text(value, i, element))
    return isAbsurd
  }

  /** Counts an outlier of element `i`, and returns true if outliers have recurred often enough to be real. */
  #isReal(i: number, occasions: number): boolean {
    const passed = this.#steps[0]! - this.#since[i]!
    if (passed < OCCASION.steps) return false
    this.#since[i] = this.#steps[0]!
    this.#occasions[i] = passed > REMEMBERED_STEPS[this.#kind] ? 1 : (this.#occasions[i]! % OCCASION.real) + 1
    if (this.#occasions[i]! < occasions) return false
    this.#occasions[i] = 0
    return true
  }

  #text(value: number, i: number, element: number): string {
    const short = (number: number) => Number(number.toPrecision(4)).toLocaleString('en-US', { maximumSignificantDigits: 4 })
    const what = this.#kind === 'reward' ? `the reward ${short(value)}` : `${short(value)} as element ${element} of an observation`
    return `gave ${what}, although all earlier values lay between ${short(this.#low[i]!)} and ${short(this.#high[i]!)}. Training used the nearer of these instead, and takes such values as real if they keep coming. If the value is a fault, correct the environment.`
  }
}
