/**
 * Flattens arrays with two leading axes: [episodes, steps, ...], possibly padded, or [steps, n_envs, ...] as in Stable-Baselines3's
 * buffers. The result has one row per step, with the recordings concatenated.
 */
import type { NumericArray } from '../../ports/demonstrations.ts'
import { product } from '../../util/shapes.ts'
import { type Column, fitsColumn } from './columns.ts'
import { type FileArrays, isSameRow } from './named-arrays.ts'
import { requireEpisodes } from './spans.ts'

export interface Unstacked {
  /** The steps of each recording. A recording is one episode, or everything that one of several parallel environments did. */
  readonly lengths: readonly number[]
  /** Whether the first axis was time. */
  readonly isTimeMajor: boolean
}

/**
 * Flattens the stacked arrays in place, or returns null if they are not stacked. `seen` and `acted` are the first column of the
 * observations and of the actions.
 */
export function unstack(arrays: FileArrays, seen: Column, acted: Column, maxEpisodes: number): Unstacked | null {
  const [observations, actions] = [arrays.get(`observations${seen.path}`), arrays.get(`actions${acted.path}`)]
  const nextName = `next_observations${seen.path}`
  const next = arrays.has(nextName) ? arrays.get(nextName) : null
  const [rows = 0, columns = 0] = actions.shape
  const [moreRows, moreColumns] = [observations.shape[0]! - rows, observations.shape[1]! - columns]
  const isStacked = fitsColumn(seen, observations.shape.slice(2)) && fitsColumn(acted, actions.shape.slice(2))
  if (!isStacked || rows * columns === 0 || !['0,0', '0,1', '1,0'].includes(`${moreRows},${moreColumns}`)) return null
  // A second axis of length 1 usually just makes a column vector. It is a stacking axis only as a replay buffer's n_envs, or as the single
  // step of each episode.
  if (columns === 1 && (observations.shape.length < 3 || moreRows === 1 || (moreColumns === 0 && next === null))) return null

  const stack = { arrays, rows, columns, observations, next }
  const padded = moreRows === 1 ? null : paddedLengths(stack)
  const isTimeMajor = moreColumns === 0 && (moreRows === 1 || columns === 1 || (followsTime(stack) ?? (padded === null && rows > columns)))
  const [count, most] = isTimeMajor ? [columns, rows] : [rows, columns]
  requireEpisodes(count, maxEpisodes)
  /** The flat index of a step in an array whose second axis has length `width`. */
  const rowOf = (recording: number, step: number, width: number) => (isTimeMajor ? step * width + recording : recording * width + step)
  const filled = (recording: number) => filledSteps(stack, actions, most, (step, width) => rowOf(recording, step, width))
  const lengths = Array.from({ length: count }, (_, recording) => (isTimeMajor ? undefined : padded?.[recording]) ?? filled(recording))
  const steps = lengths.reduce((sum, length) => sum + length, 0)

  const flattened = ({ shape: [, width = 1, ...shape], data }: NumericArray, ahead: number): NumericArray => {
    const size = product(shape)
    const flat = new (data instanceof Uint8Array ? Uint8Array : data instanceof Float64Array ? Float64Array : Float32Array)(steps * size)
    let to = 0
    for (const [recording, length] of lengths.entries())
      for (let step = 0; step < length; step++)
        for (let i = 0, from = rowOf(recording, step + ahead, width) * size; i < size; i++) flat[to++] = data[from + i]!
    return { shape: [steps, ...shape], data: flat }
  }
  for (const name of arrays.names) {
    const array = arrays.tryGet(name)
    const [first, second] = array?.shape ?? []
    const hasFinals = first === rows + Number(isTimeMajor) && second === columns + Number(!isTimeMajor)
    if (array === null || !(hasFinals || (first === rows && second === columns))) continue
    arrays.set(name, () => flattened(array, 0))
    if (hasFinals && /^(observations|action_masks)/.test(name)) arrays.set(`next_${name}`, () => flattened(array, 1))
  }
  return { lengths: lengths.filter((length) => length > 0), isTimeMajor }
}

interface Stack {
  readonly arrays: FileArrays
  /** The two leading axes of the actions. */
  readonly rows: number
  readonly columns: number
  readonly observations: NumericArray
  readonly next: NumericArray | null
}

/** Whether the next observations continue along the first axis rather than the second. Undefined if they do not settle the question. */
function followsTime({ rows, columns, observations, next }: Stack): boolean | undefined {
  if (rows === 1) return false
  if (next === null) return undefined
  const size = sizeOfRow(observations)
  let lead = 0
  for (let at = 0; at < (rows - 1) * columns; at++) {
    if (at % columns === columns - 1) continue
    lead += Number(isSameRow(next.data, at, observations.data, at + columns, size))
    lead -= Number(isSameRow(next.data, at, observations.data, at + 1, size))
  }
  return lead === 0 ? undefined : lead > 0
}

/**
 * The length of each row, if the rows are padded episodes: from an array of lengths, or up to the row's first flag (undefined without one).
 * Null if the rows are not episodes, because real steps follow a flag or an episode starts in the middle of a row.
 */
function paddedLengths({ arrays, rows, columns, observations }: Stack): (number | undefined)[] | null {
  const [lengthsName] = arrays.marks('lengths')
  if (lengthsName !== undefined) {
    const lengths = Array.from(arrays.get(lengthsName).data)
    if (lengths.length === rows && lengths.every((length) => Number.isInteger(length) && length >= 0 && length <= columns)) return lengths
    throw new Error(`${arrays.quoted(lengthsName)} must have a number up to ${columns} for each of the ${rows} stacked episodes`)
  }
  const ofSteps = (names: string[]) => names.map((name) => arrays.get(name).data).filter(({ length }) => length === rows * columns)
  const flags = ofSteps((['terminated', 'terminal', 'truncated', 'done', 'ends'] as const).flatMap((kind) => arrays.marks(kind)))
  if (ofSteps(arrays.marks('starts')).some((starts) => Array.prototype.some.call(starts, (flag, at) => flag === 1 && at % columns > 0)))
    return null
  const [{ data }, size, width] = [observations, sizeOfRow(observations), observations.shape[1]!]
  const lengths: (number | undefined)[] = []
  for (let row = 0; row < rows; row++) {
    let last = 0
    while (last < columns && !flags.some((flag) => flag[row * columns + last] === 1)) last++
    // With few columns, padding cannot be recognised. A flag in the first column then more likely belongs to one of several parallel
    // environments than to a one-step episode.
    if (last === 0 && rows > columns && width === columns) return null
    // The final observation may follow the last step.
    for (let at = row * width + last + 2; at < (row + 1) * width; at++)
      if (!isBlank(data, at, size) && !isSameRow(data, at, data, at - 1, size)) return null
    if (last < columns) lengths[row] = last + 1
  }
  return lengths
}

/** How many of a recording's `most` steps come before a tail of zeros or NaN, which is padding or the unused part of a replay buffer. */
function filledSteps(stack: Stack, actions: NumericArray, most: number, rowOf: (step: number, width: number) => number): number {
  const { arrays, observations, next } = stack
  // An observation of a single value may really be 0, so padding cannot be recognised.
  if (next === null && sizeOfRow(observations) === 1) return most
  const rewards = arrays.has('rewards') ? arrays.get('rewards') : null
  const isUnused = (step: number, array: NumericArray | null) =>
    array === null || isBlank(array.data, rowOf(step, array.shape[1]!), sizeOfRow(array))
  let steps = most
  while (steps > 0 && [observations, next, actions, rewards].every((array) => isUnused(steps - 1, array))) steps--
  const hasFinals = observations.shape[0] !== actions.shape[0] || observations.shape[1] !== actions.shape[1]
  // If the observations have one more step than the actions, the last filled observation may be the final one, which has no action and is
  // not a step.
  return hasFinals && steps > 0 && isUnused(steps, observations) && isUnused(steps - 1, actions) ? steps - 1 : steps
}

function sizeOfRow({ shape }: NumericArray): number {
  return product(shape.slice(2))
}

function isBlank(data: ArrayLike<number>, row: number, size: number): boolean {
  for (let i = row * size; i < (row + 1) * size; i++) if (data[i]) return false
  return true
}
