/**
 * Built-in environments implement `Rows`: many copies side by side, with one row per copy (or per agent), and without a time limit or
 * autoreset. In shapes, n is the number of rows, d the size of an observation, and m the number of discrete actions. `vectorOf` and
 * `singleOf` derive the vector environment and the single environment from one `Rows`, so a single environment behaves exactly like one row
 * of the vector environment.
 */

import { GrapevineError } from '../../util/errors.ts'
import { checkBuffers, checkLength } from '../contract/buffers.ts'
import { packArrays, type StateArray, unpackArrays } from '../contract/memory.ts'
import type { Picture } from '../contract/picture.ts'
import { instanceSeed } from '../contract/seeds.ts'
import { asRow, checkActions, episodeOver, sizeOf } from '../contract/spaces.ts'
import type {
  ActionMasks,
  BoxSpace,
  Environment,
  Movers,
  ResetOptions,
  Space,
  StepResult,
  VectorBuffers,
  VectorEnvironment,
} from '../contract/types.ts'

export interface Rows {
  readonly count: number
  /**
   * The number of adjacent rows that are the agents of one environment. Their episodes begin and end together, and `seed` and `begin` get
   * only the first of these rows.
   */
  readonly agents: number
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  /** In a turn-based game, the player to move in each row [n]. `begin` and `step` update this array, and it is part of `memory`. */
  readonly movers?: Uint8Array
  /**
   * In a game with illegal moves, the action mask of the player to move [n, m]. `begin` and `step` update this array, and it is part of
   * `memory`.
   */
  readonly masks?: Uint8Array
  /** All arrays that change between steps, including the random streams, for saving the state. Null if the state cannot be saved. */
  readonly memory: readonly StateArray[] | null
  /** Seeds the random stream of `row`. Unseeded, row i starts as if seeded with i. */
  seed(row: number, seed: number): void
  /** Begins an episode in `row`, drawing from that row's random stream. */
  begin(row: number): void
  /** Writes the observation of `row` to `out` from index `at` on. */
  observe(row: number, out: Float32Array, at: number): void
  /** Steps every row, and writes observations [n, d], rewards [n] and terminated [n]. The caller has validated the actions. */
  step(actions: Int32Array | Float32Array, observations: Float32Array, rewards: Float32Array, terminated: Uint8Array): void
  /** Implemented if steps are expensive: from now on, rows whose flag is 1 are not stepped, because the caller does not read them. */
  ignore?(flags: Uint8Array | null): void
  /** The last reward of `row` before it was rounded to float32. Absent if the rewards are exact in float32. */
  reward?(row: number): number
  render(row: number): Picture
}

const NO_INFO = Object.freeze({})

/**
 * Wraps `rows` as a vector environment with same-step autoreset. Episodes are truncated after `maxEpisodeSteps` steps, or never if that is
 * null.
 */
export function vectorOf(rows: Rows, maxEpisodeSteps: number | null): VectorEnvironment {
  const vector = new RowsVector(rows, maxEpisodeSteps)
  return Object.assign(vector, saving(rows, vector.elapsed))
}

class RowsVector implements VectorEnvironment {
  readonly count: number
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly movers: Movers | undefined
  readonly actionMasks: ActionMasks | undefined
  readonly #rows: Rows
  readonly #width: number
  readonly #limit: number
  readonly elapsed: Int32Array

  constructor(rows: Rows, maxEpisodeSteps: number | null) {
    this.#rows = rows
    this.count = rows.count
    this.observationSpace = rows.observationSpace
    this.actionSpace = rows.actionSpace
    this.movers = rows.movers && { observations: rows.movers, finalObservations: rows.movers.slice() }
    this.actionMasks = rows.masks && { observations: rows.masks, finalObservations: rows.masks.slice() }
    this.#width = sizeOf(rows.observationSpace)
    this.#limit = maxEpisodeSteps ?? Number.POSITIVE_INFINITY
    this.elapsed = new Int32Array(rows.count)
  }

  reset(seed: number | null, observations: Float32Array): void {
    const { agents } = this.#rows
    checkLength('observations', observations.length, this.count * this.#width)
    for (let row = 0; row < this.count; row += agents) {
      if (seed !== null) this.#rows.seed(row, instanceSeed(seed + row / agents))
      this.#begin(row, observations)
    }
  }

  step(actions: Int32Array | Float32Array, out: VectorBuffers): void {
    const rows = this.#rows
    const { observations, rewards, terminated, truncated } = out
    checkBuffers(out, this.count, this.#width)
    checkActions(this.actionSpace, actions, this.count)
    rows.step(actions, observations, rewards, terminated)
    const { agents } = rows
    const { elapsed } = this
    const limit = this.#limit
    for (let row = 0; row < this.count; row += agents) {
      const late = ++elapsed[row]! >= limit ? 1 : 0
      for (let i = row; i < row + agents; i++) truncated[i] = late
      if ((terminated[row]! | late) === 0) continue
      const from = row * this.#width
      out.finalObservations.set(observations.subarray(from, from + agents * this.#width), from)
      this.#keepFinal(this.movers, row)
      this.#keepFinal(this.actionMasks, row)
      this.#begin(row, observations)
    }
  }

  ignore(flags: Uint8Array | null): void {
    this.#rows.ignore?.(flags)
  }

  restart(flags: Uint8Array, observations: Float32Array): void {
    const { agents } = this.#rows
    for (let row = 0; row < this.count; row += agents) if (flags[row] === 1) this.#begin(row, observations)
  }

  render(row: number): Picture {
    return this.#rows.render(row)
  }

  close(): void {}

  #keepFinal(flags: Movers | ActionMasks | undefined, row: number): void {
    if (flags === undefined) return
    const size = flags.observations.length / this.count
    flags.finalObservations.set(flags.observations.subarray(row * size, (row + 1) * size), row * size)
  }

  #begin(first: number, observations: Float32Array): void {
    this.elapsed[first] = 0
    this.#rows.begin(first)
    for (let row = first; row < first + this.#rows.agents; row++) this.#rows.observe(row, observations, row * this.#width)
  }
}

/** The single-environment form of a `Rows` with one row. It has no time limit. */
export function singleOf(rows: Rows): Environment {
  const single = new RowsSingle(rows)
  return Object.assign(single, saving(rows, single.phase))
}

const FRESH = 0
const RUNNING = 1
const OVER = 2

class RowsSingle implements Environment {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly players: 1 | 2
  readonly #rows: Rows
  readonly #width: number
  readonly #discrete = new Int32Array(1)
  readonly #reward = new Float32Array(1)
  readonly #terminated = new Uint8Array(1)
  /** The only element is FRESH before the first reset, RUNNING during an episode, and OVER after the episode has ended. */
  readonly phase = Uint8Array.of(FRESH)

  constructor(rows: Rows) {
    this.#rows = rows
    this.observationSpace = rows.observationSpace
    this.actionSpace = rows.actionSpace
    this.players = rows.movers === undefined ? 1 : 2
    this.#width = sizeOf(rows.observationSpace)
  }

  reset(options: ResetOptions = {}): { observation: Float32Array; info: Readonly<Record<string, unknown>> } {
    if (options.seed !== undefined) this.#rows.seed(0, options.seed)
    this.#rows.begin(0)
    this.phase[0] = RUNNING
    const observation = new Float32Array(this.#width)
    this.#rows.observe(0, observation, 0)
    return { observation, info: this.#info() }
  }

  step(action: number | Float32Array): StepResult {
    if (this.phase[0] !== RUNNING) throw episodeOver(this.phase[0] === FRESH)
    requireAction(this.actionSpace, action)
    const actions = asRow(this.actionSpace, action, this.#discrete)
    checkActions(this.actionSpace, actions, 1)
    const observation = new Float32Array(this.#width)
    this.#rows.step(actions, observation, this.#reward, this.#terminated)
    const terminated = this.#terminated[0] === 1
    if (terminated) this.phase[0] = OVER
    return { observation, reward: this.#rows.reward?.(0) ?? this.#reward[0]!, terminated, truncated: false, info: this.#info() }
  }

  render(): Picture {
    return this.#rows.render(0)
  }

  close(): void {}

  #info(): StepResult['info'] {
    const { movers, masks } = this.#rows
    return movers === undefined ? NO_INFO : { player: movers[0], ...(masks && { actionMask: masks.slice() }) }
  }
}

/** Checks only the type of the action. `checkActions` validates its values. */
function requireAction(space: Space, action: unknown): void {
  if (space.kind === 'discrete' ? typeof action === 'number' : action instanceof Float32Array) return
  const wanted = space.kind === 'discrete' ? `a number from 0 to ${space.n - 1}` : `a Float32Array of ${sizeOf(space)}`
  const given = typeof action === 'object' && action !== null ? action.constructor.name : `${typeof action} ${String(action)}`
  throw new GrapevineError('shape', 'local', `An action here is ${wanted}, not ${given}.`)
}

/** The methods that save and restore the rows' state followed by the array `own`. Returns an empty object if the rows cannot be saved. */
function saving({ memory }: Rows, own: StateArray): Pick<Environment, 'saveState' | 'restoreState'> {
  if (memory === null) return {}
  return { saveState: () => packArrays([...memory, own]), restoreState: (bytes) => unpackArrays(bytes, [...memory, own]) }
}
