/**
 * Clamps, draws and perturbs values in a search space. These pure functions give bit-identical results on every machine, whatever the order
 * of the space's names. Every result has exactly the names of the space, and lies inside it.
 */
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { SearchRange, SearchSpace, SearchValues } from '../../ports/search-space.ts'
import { exp, log } from '../../util/maths.ts'

interface Chance {
  /** In [0, 1). */
  uniform(): number
}

/** A logarithmic range that starts at 0 is treated as spanning this factor below its upper end, like the learning rate's default range. */
const OPEN_RANGE_FACTOR = 1_000

/** The significant digits of a chosen value. Users read and type these values, and no search can tell finer ones apart. */
const DIGITS = 3

/** The probability that a perturbation changes a value. DexPBT uses 0.15 over hundreds of selections; a run here has about ten. */
const CHANGE_CHANCE = 0.5

/** The smallest and largest factor of a change on a logarithmic scale. */
const CHANGE_FACTORS = [1.2, 2] as const

/** The smallest and largest change on a linear scale, as shares of the range. */
const CHANGE_SHARES = [0.05, 0.25] as const

/** The nearest values inside the space. A missing or non-finite value becomes the middle of its range. */
export function withinSpace(space: SearchSpace, values: Readonly<Record<string, HyperValue | undefined>>): SearchValues {
  return mapped(space, (range, name) => {
    const value = values[name]
    return typeof value === 'number' && Number.isFinite(value) ? inside(range, value) : valueAt(range, 0.5)
  })
}

/** Draws each value uniformly on the scale of its range. */
export function drawValues(space: SearchSpace, random: Chance): SearchValues {
  return mapped(space, (range) => {
    // Rounding a continuous draw would give the two ends half the probability of the other integers.
    if (range.whole && range.scale === 'linear') return range.low + Math.floor(random.uniform() * (range.high - range.low + 1))
    return valueAt(range, random.uniform())
  })
}

/** Moves about half of the values, and at least one, a step up or down. */
export function perturbValues(space: SearchSpace, values: SearchValues, random: Chance): SearchValues {
  const before = withinSpace(space, values)
  const names = Object.keys(before)
  const surely = names[Math.floor(random.uniform() * names.length)]
  return mapped(space, (range, name) => {
    const value = before[name]!
    if (random.uniform() >= CHANGE_CHANCE && name !== surely) return value
    const [size, direction] = [random.uniform(), random.uniform() < 0.5 ? -1 : 1]
    const moved = stepped(range, value, size, direction)
    return moved === value ? stepped(range, value, size, -direction) : moved
  })
}

/** Moves `value` one step in `direction`. `size` in [0, 1) interpolates between the smallest and the largest change. */
function stepped(range: SearchRange, value: number, size: number, direction: number): number {
  const [from, to] = [position(range, range.low), position(range, range.high)]
  const step = range.scale === 'linear' ? between(...CHANGE_SHARES, size) : log(between(...CHANGE_FACTORS, size)) / (to - from)
  const moved = valueAt(range, (position(range, value) - from) / (to - from) + direction * step)
  return range.whole && moved === value ? inside(range, value + direction) : moved
}

/** Maps a value to the range's scale. The result rises with the value. */
function position({ low, high, scale }: SearchRange, value: number): number {
  if (scale === 'log') return log(Math.max(value, low > 0 ? low : high / OPEN_RANGE_FACTOR))
  if (scale === 'horizon') return -log(Math.max(1 - value, high < 1 ? 1 - high : (1 - low) / OPEN_RANGE_FACTOR))
  return value
}

/** The value that lies `share` of the way from `low` to `high`. */
function valueAt(range: SearchRange, share: number): number {
  if (share <= 0 || share >= 1) return share <= 0 ? range.low : range.high
  const at = between(position(range, range.low), position(range, range.high), share)
  const exact = range.scale === 'log' ? exp(at) : range.scale === 'horizon' ? 1 - exp(-at) : at
  return inside(range, range.whole ? exact : rounded(exact, Math.min(range.high - range.low, sizeOn(range, exact))))
}

/** The magnitude from which a value's significant digits are counted. */
function sizeOn({ scale }: SearchRange, value: number): number {
  return scale === 'log' ? value : scale === 'horizon' ? 1 - value : Number.POSITIVE_INFINITY
}

/** Rounds `value` to the decimal place of the last of DIGITS significant digits of `size`. */
function rounded(value: number, size: number): number {
  const exponent = Number(size.toExponential().split('e')[1]) - DIGITS + 1
  return Number(`${Math.round(value / Number(`1e${exponent}`))}e${exponent}`)
}

function inside({ low, high, whole }: SearchRange, value: number): number {
  return Math.min(Math.max(whole ? Math.round(value) : value, low), high)
}

function between(from: number, to: number, share: number): number {
  return from + share * (to - from)
}

function mapped(space: SearchSpace, value: (range: SearchRange, name: string) => number): SearchValues {
  return Object.fromEntries(
    Object.keys(space)
      .sort()
      .map((name) => [name, value(space[name]!, name)]),
  )
}
