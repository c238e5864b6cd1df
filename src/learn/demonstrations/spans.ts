/**
 * Finds where the episodes of a demonstration file end, and whether they terminated. Every array that marks an end is used. If the file
 * does not separate truncation from termination, as with `dones` alone, an episode as long as the environment's time limit counts as
 * truncated.
 */
import { type FileArrays, isSameRow, type Mark } from './named-arrays.ts'

/** An episode's range of rows in the arrays that have one row per step. */
export interface Span {
  readonly episode: number
  readonly from: number
  readonly steps: number
  readonly terminated: boolean
}

export interface SpanOptions {
  readonly steps: number
  /** The environment's time limit in steps, or null if none is known. */
  readonly timeLimit: number | null
  readonly maxEpisodes: number
  /**
   * If the file's arrays had two leading axes, such as [episodes, steps], the length of each recording (an episode, or all steps of one
   * parallel environment) that `unstack` has concatenated. Otherwise null.
   */
  readonly stacked: readonly number[] | null
  /** Whether terminations are learned from. */
  readonly isReplayed: boolean
  /** Receives a clause about anything that may have been misread. */
  readonly warn: (text: string) => void
}

/**
 * Bit flags for a step. The first four come from the file's flag arrays. CUT: its recording ends here. LISTED: an array of lengths, ids or
 * indices ends an episode here. RESTARTED: the next step begins an episode.
 */
const [TERMINATED, TERMINAL, TRUNCATED, DONE, CUT, LISTED, RESTARTED] = [1, 2, 4, 8, 16, 32, 64]
const FLAG_BITS = { terminated: TERMINATED, terminal: TERMINAL, truncated: TRUNCATED, done: DONE } as const

/** Arrays are read as float32, which holds row indices exactly only up to this value. */
const MAX_ROW_NUMBER = 16_777_216

export function spansOf(arrays: FileArrays, options: SpanOptions): Span[] {
  const { steps, maxEpisodes } = options
  const marks = new Uint8Array(steps)
  const hasBounds = markBounds(marks, arrays, options)
  const kinds = markFlags(marks, arrays)
  if (!hasBounds && kinds === 0 && arrays.has('rewards')) throw arrays.missing('"terminations" or "dones" that says where episodes end')
  markJumps(marks, arrays)
  marks[steps - 1]! |= CUT
  requireEpisodes(countOf(marks), maxEpisodes)
  const ends: { from: number; steps: number; mark: number }[] = []
  for (let from = 0, row = 0; row < steps; row++) {
    if (marks[row] === 0) continue
    ends.push({ from, steps: row + 1 - from, mark: marks[row]! })
    from = row + 1
  }
  const hasTerminated = terminationRule(ends, kinds, options)
  return ends.map((end, episode) => ({ episode, from: end.from, steps: end.steps, terminated: hasTerminated(end) }))
}

export function requireEpisodes(count: number, maxEpisodes: number): void {
  if (count > maxEpisodes) throw new Error(`there are ${counted(count)} episodes, over the limit of ${counted(maxEpisodes)}; give fewer`)
}

const counted = (count: number) => count.toLocaleString('en-US')

export function badStep({ episode }: Pick<Span, 'episode'>, step: number, problem: string): Error {
  return new Error(`in episode ${episode}, step ${step}, ${problem}; correct that episode or leave it out`)
}

interface End {
  readonly steps: number
  readonly mark: number
}

/** Returns the rule that decides whether an episode terminated. `kinds` has the bits of the flag arrays that the file contains. */
function terminationRule(ends: readonly End[], kinds: number, { timeLimit, isReplayed, warn }: SpanOptions): (end: End) => boolean {
  if (kinds & TERMINATED) return ({ mark }) => (mark & TERMINATED) !== 0
  const over = kinds & TERMINAL ? TERMINAL : DONE | RESTARTED
  if (kinds & TRUNCATED) {
    // The end-of-episode flag may also be set at every time limit, as Stable-Baselines3's `dones` is.
    const includesLimits = over !== TERMINAL || ends.every(({ mark }) => !(mark & TRUNCATED) || mark & TERMINAL)
    return ({ mark }) => (mark & over) !== 0 && !(includesLimits && mark & TRUNCATED)
  }
  // If a file has both `dones` and `terminals`, the latter exists to separate terminations from time limits.
  if (kinds === (TERMINAL | DONE)) return ({ mark }) => (mark & TERMINAL) !== 0
  const longest = ends.reduce((most, { steps }) => Math.max(most, steps), 0)
  if (kinds === 0 && !ends.some(({ mark }) => mark & RESTARTED)) {
    // Only the lengths are known. If all are equal, they come from a time limit or from fixed-size fragments.
    const areEqual = ends.every(({ steps }) => steps === longest)
    return ({ steps, mark }) => !areEqual && (mark & LISTED) !== 0 && steps < (timeLimit ?? longest)
  }
  const atLongest = ends.filter(({ steps, mark }) => steps === longest && mark & over).length
  if (isReplayed && longest !== timeLimit && longest > 1 && atLongest >= SUSPECT_EPISODES)
    warn(`${atLongest} episodes end after ${longest} steps and count as terminated; if that is a time limit, add the array "truncations"`)
  return ({ steps, mark }) => (mark & over) !== 0 && steps !== timeLimit
}

/** If at least this many episodes share the greatest length, that length looks like a time limit. */
const SUSPECT_EPISODES = 3

/** Marks the episode ends from arrays that give no reason for the end. Returns false if the file has no such array. */
function markBounds(marks: Uint8Array, arrays: FileArrays, { stacked, warn }: SpanOptions): boolean {
  if (stacked !== null) BOUNDS.lengths(marks, Float32Array.from(stacked))
  const hasFlags = Object.keys(FLAG_BITS).some((kind) => arrays.marks(kind as Mark).length > 0)
  let hasBounds = stacked !== null
  for (const [kind, mark] of Object.entries(BOUNDS)) {
    for (const name of kind === 'lengths' && stacked !== null ? [] : arrays.marks(kind as Mark)) {
      const fits = mark(marks, arrays.get(name).data as Float32Array)
      hasBounds ||= fits
      if (fits) continue
      const misfit = `${arrays.quoted(name)} does not divide the ${marks.length} steps into episodes`
      // If the file also has flag arrays, an array with this name may mean something else, so it only causes a warning.
      if (!hasFlags) throw new Error(`${misfit}; correct it or leave it out`)
      warn(`${misfit}, and is not read`)
    }
  }
  return hasBounds
}

/** Each function marks the episode ends from one kind of array. If the array does not fit the steps, it marks nothing and returns false. */
const BOUNDS = {
  starts(marks, values) {
    if (values.length !== marks.length || !values.every(isFlag)) return markRows(marks, values)
    // A step that is already marked keeps its mark. It is the last of another recording, so the start that follows says nothing about how
    // its episode ended.
    for (let row = 1; row < marks.length; row++) if (values[row] === 1 && marks[row - 1] === 0) marks[row - 1] = RESTARTED
    return true
  },
  ends(marks, values) {
    if (values.length !== marks.length || !values.every(isFlag)) return markRows(marks, values)
    for (let row = 0; row < marks.length; row++) marks[row]! |= values[row]! * RESTARTED
    return true
  },
  lengths(marks, values) {
    const isWhole = values.every((length) => Number.isInteger(length) && length > 0)
    if (!isWhole || values.reduce((sum, length) => sum + length, 0) !== marks.length) return false
    for (let i = 0, end = 0; i < values.length; i++) {
      end += values[i]!
      marks[end - 1]! |= CUT | LISTED
    }
    return true
  },
  ids(marks, values) {
    if (values.length !== marks.length) return false
    for (let row = 0; row < marks.length; row++) if (values[row] !== values[row + 1]) marks[row]! |= CUT | LISTED
    return true
  },
} satisfies Partial<Record<Mark, (marks: Uint8Array, values: Float32Array) => boolean>>

/** `rows` holds the index of each episode's first row, in ascending order. */
function markRows(marks: Uint8Array, rows: Float32Array): boolean {
  const most = Math.min(marks.length, MAX_ROW_NUMBER)
  if (!rows.every((row, i) => Number.isInteger(row) && row > (rows[i - 1] ?? -1) && row <= most)) return false
  for (const row of rows) if (row > 0) marks[row - 1]! |= CUT | LISTED
  marks[marks.length - 1]! |= CUT | LISTED
  return true
}

function countOf(marks: Uint8Array): number {
  let count = 0
  for (let row = 0; row < marks.length; row++) if (marks[row] !== 0) count++
  return count
}

const isFlag = (value: number) => value === 0 || value === 1

/** Marks the flag arrays, each of which has one value per step or one per episode already marked. Returns the bits of the kinds found. */
function markFlags(marks: Uint8Array, arrays: FileArrays): number {
  const steps = marks.length
  const bounds = marks.slice()
  bounds[steps - 1] = CUT
  const episodes = countOf(bounds)
  let kinds = 0
  for (const [kind, bit] of Object.entries(FLAG_BITS)) {
    for (const name of arrays.marks(kind as Mark)) {
      const { data } = arrays.get(name)
      if (data.length !== steps && data.length !== episodes)
        throw new Error(`${arrays.quoted(name)} has ${data.length} values; give one for each of the ${steps} actions`)
      kinds |= bit
      for (let row = 0, at = 0, episode = 0, from = 0; row < steps; row++) {
        const value = data.length === steps || bounds[row] !== 0 ? data[at++]! : 0
        if (!isFlag(value)) throw badStep({ episode }, row - from, `${arrays.quoted(name)} is ${value}, and must be true or false`)
        marks[row]! |= value * bit
        if (marks[row] === 0) continue
        episode++
        from = row + 1
      }
    }
  }
  return kinds
}

/** Ends an episode where the next row does not continue it, as where a replay buffer has wrapped around, or transitions are shuffled. */
function markJumps(marks: Uint8Array, arrays: FileArrays): void {
  for (const name of arrays.partsOf('observations')) {
    const [now, next] = arrays.has(`next_${name}`) ? [arrays.tryGet(name), arrays.tryGet(`next_${name}`)] : []
    if (now?.shape[0] !== marks.length || next?.data.length !== now.data.length) continue
    const size = now.data.length / marks.length
    for (let row = 0; row < marks.length - 1; row++)
      if (marks[row] === 0 && !isSameRow(next.data, row, now.data, row + 1, size)) marks[row] = CUT
  }
}
