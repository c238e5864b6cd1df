/**
 * Values in a search space: the first ones, drawn ones, perturbed ones. Pure functions that give the same bits on every machine, whatever the order of
 * the space's names. Every result has each name of the space and no other, and lies inside it.
 */
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { SearchRange, SearchSpace, SearchValues } from '../../ports/search-space.ts'
import { exp, log } from '../../util/maths.ts'

interface Chance {
  /** In [0, 1). */
  uniform(): number
}

/** A logarithmic range that reaches 0 is spread over this factor below its other end, as the default one of the learning rate is. */
const OPEN_RANGE_FACTOR = 1_000

/** Significant digits of a chosen value: people read and type them, and no search tells finer ones apart. */
const DIGITS = 3

/** Chance that a perturbation changes a value. DexPBT takes 0.15 over hundreds of selections; a run here has about ten. */
const CHANGE_CHANCE = 0.5

/** Least and largest factor of a change on a logarithmic scale. */
const CHANGE_FACTORS = [1.2, 2] as const

/** The same on a linear one, as shares of the range. */
const CHANGE_SHARES = [0.05, 0.25] as const

/** The nearest values inside the space. One that is missing or no finite number becomes the middle of its range. */
export function withinSpace(space: SearchSpace, values: Readonly<Record<string, HyperValue | undefined>>): SearchValues {
  return mapped(space, (range, name) => {
    const value = values[name]
    return typeof value === 'number' && Number.isFinite(value) ? inside(range, value) : valueAt(range, 0.5)
  })
}

/** Each value evenly over the scale of its range. */
export function drawValues(space: SearchSpace, random: Chance): SearchValues {
  return mapped(space, (range) => {
    // Rounding would give the two ends half the chance of the others.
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

/** `size` in [0, 1) chooses between the least and the largest change. */
function stepped(range: SearchRange, value: number, size: number, direction: number): number {
  const [from, to] = [position(range, range.low), position(range, range.high)]
  const step = range.scale === 'linear' ? between(...CHANGE_SHARES, size) : log(between(...CHANGE_FACTORS, size)) / (to - from)
  const moved = valueAt(range, (position(range, value) - from) / (to - from) + direction * step)
  return range.whole && moved === value ? inside(range, value + direction) : moved
}

/** On the range's scale; it rises with the value. */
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

/** What the digits of a value are counted from. */
function sizeOn({ scale }: SearchRange, value: number): number {
  return scale === 'log' ? value : scale === 'horizon' ? 1 - value : Number.POSITIVE_INFINITY
}

/** To the decimal place of the last significant digit of `size`. */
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
