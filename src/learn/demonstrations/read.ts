/**
 * Converts the arrays of a demonstration file (docs/sparse-rewards.md) to episodes that fit an environment, without any I/O. Errors name
 * the episode and step, both counted from 0, and their messages continue "Cannot learn from ...: ".
 */

import { HOLE, NUMBER_MAX } from '../../envs/contract/limits.ts'
import { MAX_ROWS, roomFor } from '../../envs/contract/options/max-rows.ts'
import { subtractOffsets } from '../../envs/contract/options/offsets.ts'
import { choicesOf, sizeOf } from '../../envs/contract/spaces.ts'
import { holeTest, sequencesIn } from '../../envs/contract/spans.ts'
import type { BoxSpace, Space } from '../../envs/contract/types.ts'
import { isClipped } from '../../envs/rehearsal/fit/bounds.ts'
import type { Demonstration, NamedArrays, NumericArray } from '../../ports/demonstrations.ts'
import type { Offsets } from '../../ports/files.ts'
import type { StoredSpaces } from '../../ports/policy.ts'
import { assignment } from '../../util/advice.ts'
import { byteSize } from '../../util/byte-size.ts'
import { product } from '../../util/shapes.ts'
import { actionColumns, asFound, type Column, fitsColumn, observationColumns } from './columns.ts'
import { MAX_EPISODES, MAX_INPUT_BYTES } from './limits.ts'
import { FileArrays } from './named-arrays.ts'
import { badStep, type Span, type SpanOptions, spansOf } from './spans.ts'
import { unstack } from './stacked.ts'
import { StoredEpisodes } from './stored.ts'

/** The spaces of an environment without its wrappers. */
export interface Spaces {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly masked: boolean
  readonly stored?: StoredSpaces | undefined
  /** The steps after which episodes are truncated. Null or absent if no limit is known. */
  readonly timeLimit?: number | null
  /** What the environment subtracts from its observations. A file has the values from before that. */
  readonly offsets?: Offsets
  /** The parts that may not have holes although their shape would allow that, because they are no images. */
  readonly finiteParts?: readonly number[]
}

const MASKS = ['action_masks', 'observations/action_mask']

/** The relative amount by which a continuous action may exceed its bound through rounding. */
const ROUNDING = 1e-6

export interface ReadOptions {
  /** Receives a warning, as part of a sentence, about anything that may have been misread. */
  readonly warn?: (text: string) => void
  /** True if rewards and terminations are learned from, not only the actions. */
  readonly isReplayed?: boolean
  readonly maxEpisodes?: number
}

/** Writes the values of one step of an episode, or of its final state, into a row. */
type Writer = (span: Span, step: number, row: Float32Array | Float64Array) => void

/** `observationBytes` is the memory of one stored observation behind the run's wrappers. */
export function readEpisodes(file: NamedArrays, spaces: Spaces, observationBytes: number, options: ReadOptions = {}): Demonstration[] {
  const { observationSpace, actionSpace, masked, stored, timeLimit = null } = spaces
  const { warn = () => undefined, isReplayed = false, maxEpisodes = MAX_EPISODES } = options
  if (file.size === 0) throw noEpisode()
  const arrays = new FileArrays(file)
  const [seen, acted] = [observationColumns(observationSpace, stored?.observation), actionColumns(actionSpace, stored?.action)]
  const unstacked = unstack(arrays, seen[0]!, acted[0]!, maxEpisodes)
  const table = new Table(arrays, acted[0]!, { timeLimit, maxEpisodes, stacked: unstacked?.lengths ?? null, isReplayed, warn })
  const unread = arrays.unreadFlags(table.steps).map((name) => arrays.quoted(name))
  if (unread.length > 0)
    warn(
      `${unread.join(', ')} ${unread.length > 1 ? 'are' : 'is'} not read; rename an array that ends episodes to "terminations" or "truncations"`,
    )
  const bytes = (table.steps + table.spans.length) * observationBytes
  if (bytes > MAX_INPUT_BYTES)
    throw new Error(`the observations take ${byteSize(bytes)}, over the limit of ${byteSize(MAX_INPUT_BYTES)}; give fewer episodes`)
  const observe = lessOffsets(table.writer('observations', seen, 'state', holeTest(spaces.observationSpace, spaces.finiteParts)), spaces)
  const act = table.writer('actions', acted, 'step')
  const reward = arrays.has('rewards') ? table.writer('rewards', [{ path: '', shape: [] }], 'step') : null
  const maskName = masked ? MASKS.find((name) => arrays.has(name)) : undefined
  const mask = maskName === undefined ? null : table.writer(maskName, [{ path: '', shape: [choicesOf(actionSpace)] }], 'state')
  const frames = new StoredEpisodes(observationSpace, table.steps + table.spans.length)
  const episodes = table.spans.map((span) => {
    const rows = (write: Writer, count: number, width: number) => {
      const values = new Float32Array(count * width)
      for (let step = 0; step < count; step++) write(span, step, values.subarray(step * width, (step + 1) * width))
      return values
    }
    const episode = {
      observe: frames.add(span.steps, (step, row) => observe(span, step, row)),
      actions: rows(act, span.steps, sizeOf(actionSpace)),
      rewards: reward === null ? new Float32Array(span.steps) : rows(reward, span.steps, 1),
      masks: mask && Uint8Array.from(rows(mask, span.steps + 1, choicesOf(actionSpace)), (flag) => Number(flag !== 0)),
      terminated: span.terminated,
      ...(reward === null && { lacksRewards: true as const }),
    }
    if (actionSpace.kind === 'box' && isClipped(stored?.action)) clip(episode.actions, actionSpace)
    for (let step = 0; step < span.steps; step++) {
      const problem = actionProblem(episode, step, actionSpace)
      if (problem !== null) throw badStep(span, step, problem)
    }
    // The last mask may allow nothing, but a truncated episode still needs an action to bootstrap its value from.
    const last = episode.masks?.subarray(-choicesOf(actionSpace))
    if (last?.includes(1) === false) last.fill(1)
    return episode
  })
  if (unstacked?.isTimeMajor && looksScaled(episodes, actionSpace))
    warn(
      "all actions lie in [-1, 1], as Stable-Baselines3's replay buffers scale them, and are used as they are; to have them scaled back, give grapevine.train the buffer itself",
    )
  return episodes
}

class Table {
  readonly steps: number
  readonly spans: readonly Span[]
  readonly #arrays: FileArrays

  constructor(arrays: FileArrays, acted: Column, options: Omit<SpanOptions, 'steps'>) {
    this.#arrays = arrays
    this.steps = arrays.get(`actions${acted.path}`).shape[0] ?? 0
    if (this.steps === 0) throw noEpisode()
    this.spans = spansOf(arrays, { ...options, steps: this.steps })
  }

  /**
   * Returns a function that copies one step of the arrays `name` into a flat row. If `of` is `state`, the arrays may have an extra row for
   * each episode's end, and their discrete values are one-hot encoded.
   */
  writer(name: string, columns: readonly Column[], of: 'state' | 'step', mayBeHole?: (index: number) => boolean): Writer {
    const sources = columns.map((wanted) => {
      const column = asFound(wanted, this.#arrays.get(name + wanted.path).shape.slice(1))
      return { column, room: product(wanted.shape), locate: this.#locator(name + column.path, column, of) }
    })
    return (span, step, row) => {
      let to = 0
      for (const { column, room, locate } of sources) {
        const [data, index] = locate(span, step)
        const { path, shape, choices } = column
        const size = product(shape)
        if (size > room && data[index * size + room + shape[1]! - 1] !== 0)
          throw badStep(
            span,
            step,
            `${this.#arrays.quoted(name + path)} has more than ${room / shape[1]!} rows; give ${assignment(MAX_ROWS, roomFor(shape[0]!))}`,
          )
        for (let i = 0; i < Math.min(size, room); i++) {
          const found = data[index * size + placeOf(column, i, size)]!
          const value = !(Math.abs(found) <= NUMBER_MAX) && choices === undefined && mayBeHole?.(to) ? HOLE : found
          const problem = valueProblem(value, choices, i)
          if (problem !== null) throw badStep(span, step, `${this.#arrays.quoted(name + path)} has ${value}, ${problem}`)
          const counted = value - (choices?.starts[i] ?? 0)
          if (choices === undefined || of === 'step') row[to++] = counted
          else {
            row[to + counted] = 1
            to += choices.counts[i]!
          }
        }
        to += Math.max(0, room - size)
      }
    }
  }

  /** Returns a function that finds a step's array and row. If the file has no final observation, the previous observation is used. */
  #locator(name: string, column: Column, of: 'state' | 'step'): (span: Span, step: number) => [ArrayLike<number>, number] {
    const { data, shape: found } = this.#shaped(name, column, of === 'state' ? [this.steps, this.steps + this.spans.length] : [this.steps])
    if (found[0] !== this.steps) return ({ from, episode }, step) => [data, from + episode + step]
    const next = of === 'state' && this.#arrays.has(`next_${name}`) ? this.#shaped(`next_${name}`, column, [this.steps]).data : data
    return ({ from, steps }, step) => (step < steps ? [data, from + step] : [next, from + step - 1])
  }

  #shaped(name: string, column: Column, rows: readonly number[]): NumericArray {
    const [array, quoted] = [this.#arrays.get(name), this.#arrays.quoted(name)]
    const [length = 0, ...found] = array.shape
    if (!fitsColumn(column, found))
      throw new Error(
        `from episode 0, step 0 on, ${quoted} has the shape [${found.join(', ')}] where this environment has [${column.shape.join(', ')}]; record them in the environment that is trained`,
      )
    if (rows.includes(length)) return array
    const finals = rows.length > 1 ? `, or ${rows[1]} with the end of each episode` : ''
    throw new Error(`${quoted} has ${length} rows; give one for each of the ${this.steps} actions${finals}`)
  }
}

function lessOffsets(write: Writer, { observationSpace, offsets }: Spaces): Writer {
  if (offsets === undefined) return write
  const [exact, sequences] = [new Float64Array(sizeOf(observationSpace)), sequencesIn(observationSpace)]
  return (span, step, row) => {
    write(span, step, exact.fill(0))
    row.set(subtractOffsets(exact, offsets, sequences))
  }
}

function clip(actions: Float32Array, { low, high }: BoxSpace): void {
  for (const [i, value] of actions.entries()) actions[i] = Math.max(low[i % low.length]!, Math.min(high[i % low.length]!, value))
}

function noEpisode(): Error {
  return new Error('there is no episode; record at least one')
}

/** Whether all continuous actions lie in [-1, 1] although the space has other bounds. */
function looksScaled(episodes: readonly Demonstration[], space: Space): boolean {
  if (space.kind !== 'box' || space.low.every((low, i) => low === -1 && space.high[i] === 1)) return false
  return episodes.every(({ actions }) => actions.every((value) => Math.abs(value) <= 1))
}

/** The index in the file's row of element `i` of our row. */
function placeOf({ channelsFirst, shape: [channels = 1] }: Column, i: number, size: number): number {
  return channelsFirst ? (i % channels) * (size / channels) + Math.floor(i / channels) : i
}

function valueProblem(value: number, choices: Column['choices'], i: number): string | null {
  if (!(Math.abs(value) <= NUMBER_MAX)) return 'which cannot be learned from'
  return choices === undefined ? null : choiceProblem(value, choices.starts[i]!, choices.counts[i]!)
}

function choiceProblem(value: number, start: number, count: number): string | null {
  const isInside = Number.isInteger(value) && value >= start && value < start + count
  return isInside ? null : `outside its space of the whole numbers from ${start} to ${start + count - 1}`
}

function actionProblem({ actions, masks }: Demonstration, step: number, space: Space): string | null {
  let at = step * sizeOf(space)
  let flag = step * choicesOf(space)
  for (const count of space.kind === 'discrete' ? [space.n] : space.kind === 'composite' ? space.choices : []) {
    const value = actions[at++]!
    const problem = choiceProblem(value, 0, count)
    if (problem !== null) return `"actions" has ${value}, ${problem}`
    if (masks?.[flag + value] === 0) return 'the action mask forbids the action'
    flag += count
  }
  if (space.kind === 'discrete') return null
  for (const [i, low] of space.low.entries()) {
    const [value, high] = [actions[at + i]!, space.high[i]!]
    if (value >= low - ROUNDING * Math.abs(low) && value <= high + ROUNDING * Math.abs(high)) continue
    const [shown, from, to] = [value, low, high].map((number) => Number(number.toPrecision(7)))
    return `"actions" has ${shown}, outside its space from ${from} to ${to}`
  }
  return null
}
