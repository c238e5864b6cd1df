/**
 * From the arrays of a file (docs/sparse-rewards.md) to episodes that fit an environment. Pure. Throws Errors that name episode and step, both
 * counted from 0, and whose message follows "Cannot learn from ...: ".
 */
import { NUMBER_MAX } from '../../envs/limits.ts'
import { choicesOf, sizeOf } from '../../envs/spaces.ts'
import type { BoxSpace, Space } from '../../envs/types.ts'
import type { Demonstration, NamedArrays, NumericArray } from '../../ports/demonstrations.ts'
import type { StoredSpaces } from '../../ports/policy.ts'
import { byteSize } from '../../util/byte-size.ts'
import { actionColumns, type Column, elementsOf, observationColumns } from './columns.ts'
import { MAX_INPUT_BYTES } from './limits.ts'

/** Of an environment without its wrappers. */
export interface Spaces {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly masked: boolean
  readonly stored?: StoredSpaces | undefined
}

/** Minari's names first, then those of Gymnasium, D4RL and Stable-Baselines3. */
const TERMINATED = ['terminations', 'terminated', 'terminals', 'dones']
const TRUNCATED = ['truncations', 'truncated', 'timeouts']
const MASKS = ['action_masks', 'observations/action_mask']

/** Share of a bound by which a continuous action may pass it through rounding. */
const ROUNDING = 1e-6

/** An episode's rows in the arrays that have one for each step. */
interface Span {
  readonly episode: number
  readonly from: number
  readonly steps: number
  readonly terminated: boolean
}

/** Writes one step of an episode, or its end, into a row. */
type Writer = (span: Span, step: number, row: Float32Array) => void

/** `inputSize`: floats of an observation as the network reads it. */
export function readEpisodes(arrays: NamedArrays, spaces: Spaces, inputSize: number): Demonstration[] {
  const { observationSpace, actionSpace, masked, stored } = spaces
  const table = new Table(arrays)
  const bytes = (table.steps + table.spans.length) * inputSize * Float32Array.BYTES_PER_ELEMENT
  if (bytes > MAX_INPUT_BYTES)
    throw new Error(
      `the observations take ${byteSize(bytes)} as float32, over the limit of ${byteSize(MAX_INPUT_BYTES)}; give fewer episodes`,
    )
  const observe = table.writer('observations', observationColumns(observationSpace, stored?.observation), 'state')
  const act = table.writer('actions', actionColumns(actionSpace, stored?.action), 'step')
  const reward = table.writer('rewards', [{ path: '', shape: [] }], 'step')
  const maskName = masked ? MASKS.find((name) => arrays.has(name)) : undefined
  const mask = maskName === undefined ? null : table.writer(maskName, [{ path: '', shape: [choicesOf(actionSpace)] }], 'state')
  return table.spans.map((span) => {
    const rows = (write: Writer, count: number, width: number) => {
      const values = new Float32Array(count * width)
      for (let step = 0; step < count; step++) write(span, step, values.subarray(step * width, (step + 1) * width))
      return values
    }
    const episode = {
      observations: rows(observe, span.steps + 1, sizeOf(observationSpace)),
      actions: rows(act, span.steps, sizeOf(actionSpace)),
      rewards: rows(reward, span.steps, 1),
      masks: mask && Uint8Array.from(rows(mask, span.steps + 1, choicesOf(actionSpace)), (flag) => Number(flag !== 0)),
      terminated: span.terminated,
    }
    for (let step = 0; step < span.steps; step++) {
      const problem = actionProblem(episode, step, actionSpace)
      if (problem !== null) throw badStep(span, step, problem)
    }
    // Where nothing is left to do, a truncated episode still needs an action to take its value from.
    const last = episode.masks?.subarray(-choicesOf(actionSpace))
    if (last?.includes(1) === false) last.fill(1)
    return episode
  })
}

class Table {
  readonly steps: number
  readonly spans: Span[] = []
  readonly #arrays: NamedArrays

  constructor(arrays: NamedArrays) {
    this.#arrays = arrays
    this.steps = arrays.size === 0 ? 0 : (this.#array('rewards').shape[0] ?? 0)
    if (this.steps === 0) throw new Error('there is no episode; record at least one')
    const truncated = this.#flags(TRUNCATED.find((name) => arrays.has(name)))
    const terminated = this.#flags(TERMINATED.find((name) => arrays.has(name)) ?? (truncated ? undefined : TERMINATED[0]))
    for (let from = 0, row = 0; row < this.steps; row++) {
      const flags = [terminated?.[row] ?? 0, truncated?.[row] ?? 0]
      const span = { episode: this.spans.length, from, steps: row + 1 - from, terminated: flags[0] === 1 }
      const odd = flags.find((flag) => flag !== 0 && flag !== 1)
      if (odd !== undefined) throw badStep(span, row - from, `terminated or truncated is ${odd}, and must be true or false`)
      if (!flags.includes(1) && row < this.steps - 1) continue
      this.spans.push(span)
      from = row + 1
    }
  }

  /** Arrays of a `state` may have a row for each episode's end as well, and their discrete values become one-hot. */
  writer(name: string, columns: readonly Column[], of: 'state' | 'step'): Writer {
    const sources = columns.map((column) => ({ column, locate: this.#locator(name + column.path, column.shape, of) }))
    return (span, step, row) => {
      let to = 0
      for (const { column, locate } of sources) {
        const [data, index] = locate(span, step)
        const { path, shape, choices } = column
        const size = elementsOf(shape)
        for (let i = 0; i < size; i++) {
          const value = data[index * size + placeOf(column, i, size)]!
          const problem = valueProblem(value, choices, i)
          if (problem !== null) throw badStep(span, step, `"${name}${path}" has ${value}, ${problem}`)
          const counted = value - (choices?.starts[i] ?? 0)
          if (choices === undefined || of === 'step') row[to++] = counted
          else {
            row[to + counted] = 1
            to += choices.counts[i]!
          }
        }
      }
    }
  }

  /** Where the file has no final observation, the one before it stands in. */
  #locator(name: string, shape: readonly number[], of: 'state' | 'step'): (span: Span, step: number) => [ArrayLike<number>, number] {
    const { data, shape: found } = this.#shaped(name, shape, of === 'state' ? [this.steps, this.steps + this.spans.length] : [this.steps])
    if (found[0] !== this.steps) return ({ from, episode }, step) => [data, from + episode + step]
    const next = of === 'state' && this.#arrays.has(`next_${name}`) ? this.#shaped(`next_${name}`, shape, [this.steps]).data : data
    return ({ from, steps }, step) => (step < steps ? [data, from + step] : [next, from + step - 1])
  }

  #flags(name: string | undefined): ArrayLike<number> | null {
    return name === undefined ? null : this.#shaped(name, [], [this.steps]).data
  }

  /** A row may also be flat, or have further axes of length 1. */
  #shaped(name: string, shape: readonly number[], rows: readonly number[]): NumericArray {
    const array = this.#array(name)
    const [length = 0, ...found] = array.shape
    const squeezed = (axes: readonly number[]) => String(axes.filter((size) => size !== 1))
    if (![shape, [elementsOf(shape)]].some((axes) => squeezed(axes) === squeezed(found)))
      throw new Error(
        `from episode 0, step 0 on, "${name}" has the shape [${found.join(', ')}] where this environment has [${shape.join(', ')}]; record them in the environment that is trained`,
      )
    if (rows.includes(length)) return array
    const finals = rows.length > 1 ? `, or ${rows[1]} with the end of each episode` : ''
    throw new Error(`"${name}" has ${length} rows; give one for each of the ${this.steps} rewards${finals}`)
  }

  #array(name: string): NumericArray {
    const read = this.#arrays.get(name)
    if (read !== undefined) return read()
    const there = [...this.#arrays.keys()].slice(0, NAMES_SHOWN).join(', ')
    throw new Error(`there is no array "${name}", only ${there}; grapevine.record(...).save(FILE) writes all that are needed`)
  }
}

/** Of a file's arrays, in a message. */
const NAMES_SHOWN = 12

/** Where element `i` of our row is in the file's. */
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

function badStep({ episode }: Span, step: number, problem: string): Error {
  return new Error(`in episode ${episode}, step ${step}, ${problem}; correct that episode or leave it out`)
}
