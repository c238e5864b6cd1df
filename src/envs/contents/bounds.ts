/**
 * Finds observations outside the bounds of their space. A slight excess is harmless; a large one means that the bounds say nothing about
 * the observations' scale.
 */
import { FAR_OUTSIDE_WIDTHS } from '../contract/limits.ts'
import { paddingIn } from '../contract/spaces.ts'
import { elementText, normalisedSpans } from '../contract/spans.ts'
import type { BoxSpace, VectorBuffers, VectorEnvironment } from '../contract/types.ts'

export interface Outside {
  /** As `elementText` gives it. */
  readonly element: string
  readonly value: number
  readonly low: number
  readonly high: number
  /** The distance from the nearer bound, in multiples of the bounds' width. */
  readonly excess: number
  /** Whether the wrapper normaliseObservations would work on this element. */
  readonly normalisable: boolean
}

/**
 * Returns the element that lies farthest outside its bounds: an element of `observation`, or the earlier record `worst` if no element lies
 * farther out.
 */
export function worstOutside(space: BoxSpace, observation: Float32Array, worst: Outside | null = null): Outside | null {
  let [element, most] = [-1, worst?.excess ?? 0]
  const isPadding = paddingIn(space, observation)
  for (let i = 0; i < observation.length; i++) {
    const value = observation[i]!
    const low = space.low[i]!
    const high = space.high[i]!
    if (!(value < low || value > high) || isPadding(i)) continue
    const bound = value < low ? low : high
    const width = high > low && Number.isFinite(high - low) ? high - low : Math.max(1, Math.abs(bound))
    const excess = Math.abs(value - bound) / width
    if (excess > most) [element, most] = [i, excess]
  }
  if (element < 0) return worst
  const normalisable = normalisedSpans(space).some(({ from, size }) => element >= from && element < from + size)
  return {
    element: elementText(space, element),
    value: observation[element]!,
    low: space.low[element]!,
    high: space.high[element]!,
    excess: most,
    normalisable,
  }
}

/** Tracks the element farthest outside its bounds over all observations of a vector environment, including final observations. */
export class BoundsWatch {
  outside: Outside | null = null
  readonly #vector: VectorEnvironment

  constructor(vector: VectorEnvironment) {
    this.#vector = vector
  }

  /** Examines the result of a reset or a step. */
  hear(out: VectorBuffers): void {
    const { observationSpace: space, count, team } = this.#vector
    const width = space.low.length
    for (let row = 0; row < count; row++) {
      const see = (values: Float32Array) => {
        this.outside = worstOutside(space, values.subarray(row * width, (row + 1) * width), this.outside)
      }
      // An absent agent's row holds only a placeholder.
      if (team?.present[row] !== 0) see(out.observations)
      if (team === undefined && (out.terminated[row]! | out.truncated[row]!) !== 0) see(out.finalObservations)
    }
  }
}

export function isFar(outside: Outside | null | undefined): boolean {
  return (outside?.excess ?? 0) >= FAR_OUTSIDE_WIDTHS
}

/** Text such as "element 0 is 5010, outside 0 to 1", with the precision of a float32. */
export function outsideText({ element, value, low, high }: Outside): string {
  const shown = (number: number) => Number(number.toPrecision(8))
  return `element ${element} is ${shown(value)}, outside ${shown(low)} to ${shown(high)}`
}
