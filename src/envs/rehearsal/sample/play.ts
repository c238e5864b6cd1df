/**
 * Plays the episodes of a sample in a new vector environment of one instance, and notes what each reset and step gave. The values are
 * those that training receives: flat 32-bit floats, with a Discrete observation one-hot.
 */

import { GrapevineError } from '../../../util/errors.ts'
import { seededRandom } from '../../../util/random.ts'
import { allocateActions, allocateBuffers } from '../../contract/buffers.ts'
import { instanceSeed, seedsFrom } from '../../contract/seeds.ts'
import { choicesOf, sampleAction, sampledRange, sizeOf } from '../../contract/spaces.ts'
import { spansOf } from '../../contract/spans.ts'
import type { VectorBuffers, VectorEnvironment } from '../../contract/types.ts'
import {
  EPISODE_GROWTH,
  FEW_FRAMES,
  FIELD_NAME_MAX,
  FIRST_EPISODE_STEPS,
  IMAGE_VALUES_MAX,
  PART_VALUES_MAX,
  RECORD_MS,
  REPLAY_MS,
  SAMPLE_FRAMES_MAX,
  SAMPLE_VALUES_MAX,
  SLOW_RECORD_MS,
} from './limits.ts'

/** What one reset or step gave, by field, such as `observation.position` or `reward`. Null stands for a value that does not repeat. */
export type Frame = Readonly<Record<string, readonly (number | null)[]>>

export interface Episode {
  readonly seed: number
  /** For each step, the flat actions of all agents. */
  readonly actions: readonly (readonly number[])[]
  /** The reset, and then each step. A step in which the environment failed has an action, but no frame. */
  readonly frames: readonly Frame[]
}

/** Says that each value of a field is the mean of `block` neighbouring values. */
export interface Pooling {
  readonly field: string
  readonly block: number
  readonly isImage: boolean
}

export interface Play {
  readonly episodes: readonly Episode[]
  readonly pooled: readonly Pooling[]
}

export interface Playing {
  nowMs(): number
  /** The number of faults that the vector environment has recovered from so far. */
  faults(): number
}

/** Plays new episodes with seeded random actions, until the sample is full or its time is over. */
export function playRandomly(vector: VectorEnvironment, playing: Playing): Play {
  const player = new Player(vector, playing)
  const random = seededRandom(0, 'sample')
  const choices = choicesOf(vector.actionSpace)
  const hasRoom = () =>
    player.frames < SAMPLE_FRAMES_MAX &&
    player.values < SAMPLE_VALUES_MAX &&
    player.playedMs < (player.frames < FEW_FRAMES ? SLOW_RECORD_MS : RECORD_MS)
  const randomActions = () =>
    Array.from({ length: vector.count }, (_, row) => {
      const action = sampleAction(vector.actionSpace, random, vector.actionMasks?.observations.subarray(row * choices, (row + 1) * choices))
      return typeof action === 'number' ? [action] : Array.from(action, shortest)
    }).flat()
  const episodes: Episode[] = []
  for (let steps = FIRST_EPISODE_STEPS; hasRoom() && episodes.length < SAMPLE_FRAMES_MAX; steps *= EPISODE_GROWTH)
    episodes.push(
      player.episode(instanceSeed(seedsFrom('sample') + episodes.length), (step) =>
        step < steps && hasRoom() ? randomActions() : undefined,
      ),
    )
  return { episodes, pooled: player.pooled }
}

/** Plays the seeds and actions of `sample`. Throws `bad_sample`, before any reset or step, if an action lies outside the action space. */
export function playAgain(vector: VectorEnvironment, sample: Play, playing: Playing): Play {
  for (const actions of sample.episodes.flatMap((episode) => episode.actions)) requireInSpace(vector, actions)
  const player = new Player(vector, playing)
  const episodes: Episode[] = []
  for (const { seed, actions } of sample.episodes) {
    if (player.playedMs >= REPLAY_MS) break
    const allowed = (next: readonly number[] | undefined) => (next !== undefined && masksAllow(vector, next) ? next : undefined)
    episodes.push(player.episode(seed, (step) => (player.playedMs < REPLAY_MS ? allowed(actions[step]) : undefined)))
  }
  return { episodes, pooled: player.pooled }
}

/** The number with the fewest digits that is the same 32-bit float as `value`. */
export function shortest(value: number): number {
  const exact = Math.fround(value)
  for (let digits = 6; digits < 9; digits++) {
    const rounded = Number(exact.toPrecision(digits))
    if (Math.fround(rounded) === exact) return rounded
  }
  return Number(exact.toPrecision(9))
}

class Player {
  /** The resets and steps so far, and the numbers that they and their actions have. */
  frames = 0
  values = 0
  readonly #vector: VectorEnvironment
  readonly #playing: Playing
  readonly #out: VectorBuffers
  readonly #parts: readonly (Pooling & { readonly from: number; readonly size: number })[]
  /** When the first reset ended. That reset is not timed, because it also waits for a Python process to start. */
  #beganMs: number | null = null

  constructor(vector: VectorEnvironment, playing: Playing) {
    const { observationSpace: space, count } = vector
    this.#vector = vector
    this.#playing = playing
    this.#out = allocateBuffers(vector)
    const spans = spansOf(space)
    const isImage = spans.every(({ kind }) => kind === 'picture')
    // With several agents, all observations are one field.
    const parts =
      count > 1 || spans.length === 1
        ? [{ field: 'observation', from: 0, size: count * sizeOf(space), isImage }]
        : spans.map(({ from, size, kind }, i) => {
            const field = `observation.${space.parts![i]!.name}`.slice(0, FIELD_NAME_MAX)
            return { field, from, size, isImage: kind === 'picture' }
          })
    this.#parts = parts.map((part) => ({ ...part, block: Math.ceil(part.size / (part.isImage ? IMAGE_VALUES_MAX : PART_VALUES_MAX)) }))
  }

  get playedMs(): number {
    return this.#beganMs === null ? 0 : this.#playing.nowMs() - this.#beganMs
  }

  get pooled(): Pooling[] {
    return this.#parts.filter(({ block, isImage }) => block > 1 || isImage).map(({ field, block, isImage }) => ({ field, block, isImage }))
  }

  /** Plays until the episode ends, the environment fails, or `actionsOf` gives no actions for the next step. */
  episode(seed: number, actionsOf: (step: number) => readonly number[] | undefined): Episode {
    const [vector, out, faults] = [this.#vector, this.#out, this.#playing.faults()]
    const episode = { seed, actions: [] as (readonly number[])[], frames: [] as Frame[] }
    vector.reset(seed, out.observations)
    this.#beganMs ??= this.#playing.nowMs()
    if (this.#playing.faults() > faults) return episode
    episode.frames.push(this.#frame(out.observations, {}))
    const buffer = allocateActions(vector.actionSpace, vector.count)
    for (let actions = actionsOf(0); actions !== undefined; actions = actionsOf(episode.actions.length)) {
      episode.actions.push(actions)
      this.values += actions.length
      buffer.set(actions)
      vector.step(buffer, out)
      if (this.#playing.faults() > faults) break
      const isOver = (vector.team?.over[0] ?? out.terminated[0]! | out.truncated[0]!) !== 0
      const results = { reward: out.rewards, terminated: out.terminated, truncated: out.truncated }
      episode.frames.push(this.#frame(isOver && vector.count === 1 ? out.finalObservations : out.observations, results))
      if (isOver) break
    }
    return episode
  }

  #frame(observations: Float32Array, results: Readonly<Record<string, ArrayLike<number>>>): Frame {
    const { actionMasks, movers } = this.#vector
    const parts = this.#parts.map(
      ({ field, from, size, block }) => [field, means(observations.subarray(from, from + size), block)] as const,
    )
    const masks = actionMasks && { 'action mask': actionMasks.observations.subarray(0, PART_VALUES_MAX) }
    const fields = [...parts, ...Object.entries({ ...results, ...masks, ...(movers && { player: movers.observations }) })]
    this.frames++
    this.values += fields.reduce((sum, [, values]) => sum + values.length, 0)
    return Object.fromEntries(fields.map(([field, values]) => [field, Array.from(values, shortest)]))
  }
}

function means(values: Float32Array, block: number): ArrayLike<number> {
  if (block === 1) return values
  return Array.from({ length: Math.ceil(values.length / block) }, (_, i) => {
    const own = values.subarray(i * block, (i + 1) * block)
    return own.reduce((sum, value) => sum + value, 0) / own.length
  })
}

/** A sample may come from another peer, so only actions that `sampleAction` could have drawn here reach the environment. */
function requireInSpace({ actionSpace: space, count }: VectorEnvironment, actions: readonly number[]): void {
  const width = sizeOf(space)
  const discrete = space.kind === 'discrete' ? [space.n] : space.kind === 'composite' ? space.choices : []
  const fits = (value: number, at: number) => {
    const element = at % width
    if (space.kind === 'discrete' || element < discrete.length) return Number.isInteger(value) && value >= 0 && value < discrete[element]!
    const [low, high] = sampledRange(space, element - discrete.length)
    return Math.fround(value) >= Math.fround(low) && Math.fround(value) <= Math.fround(high)
  }
  if (actions.length !== count * width || !actions.every(fits))
    throw new GrapevineError('bad_sample', 'peer', "An action of the run's sample lies outside this environment's action space.")
}

function masksAllow({ actionSpace: space, actionMasks }: VectorEnvironment, actions: readonly number[]): boolean {
  if (actionMasks === undefined || space.kind === 'box') return true
  const [discrete, width] = [space.kind === 'discrete' ? [space.n] : space.choices, sizeOf(space)]
  let flagsAt = 0
  return actions.every((action, at) => {
    const options = discrete[at % width]
    if (options === undefined) return true
    flagsAt += options
    return actionMasks.observations[flagsAt - options + action] === 1
  })
}
