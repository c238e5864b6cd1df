/**
 * Plays random steps in a vector environment, the form that training uses, and summarises what they showed. The environment's errors are
 * passed on.
 */
import type { Random } from '../../ports/random.ts'
import { allocateActions, allocateBuffers } from '../contract/buffers.ts'
import { RunningEpisodes } from '../contract/running-episodes.ts'
import { choicesOf, sampleAction, sizeOf } from '../contract/spaces.ts'
import type { VectorBuffers, VectorEnvironment } from '../contract/types.ts'
import { unscale } from '../wrappers/task-rewards.ts'

export interface Sample {
  /** The total steps of all rows. */
  readonly steps: number
  /** Returns and lengths of the episodes that ended. In a turn-based game of two players, returns and rewards are player 0's. */
  readonly returns: readonly number[]
  readonly lengths: readonly number[]
  readonly rewards: readonly [lowest: number, highest: number]
  /** The number of steps after which the other player was to move. Absent if the environment is not a game. */
  readonly handovers?: number
  /** The median duration of a vector step. */
  readonly stepMs: number
  /** The lowest and highest value seen for each element of an observation. */
  readonly lowest: Float32Array
  readonly highest: Float32Array
}

export interface Sampling {
  /** The seed for the environments' reset. */
  readonly seed: number
  /** The random stream for the actions. */
  readonly random: Random
  /** The most vector steps to play. */
  readonly steps: number
  readonly nowMs: () => number
  /** Called before each vector step; returning false ends the sample. The first step is always played. */
  readonly continues: () => boolean
  /** May change the actions before each step. */
  readonly choose?: (actions: Int32Array | Float32Array) => void
  /** Receives the result of the reset and of each step. Time spent in `hear` and `choose` is not counted in `stepMs`. */
  readonly hear?: (out: VectorBuffers) => void
}

export function sampleVector(vector: VectorEnvironment, { seed, random, steps, nowMs, continues, choose, hear }: Sampling): Sample {
  const { count, observationSpace, actionSpace, actionMasks, team, movers } = vector
  const out = allocateBuffers(vector)
  // Any value that the environment fails to write stays NaN, and so can be detected.
  out.observations.fill(Number.NaN)
  out.rewards.fill(Number.NaN)
  const actions = allocateActions(actionSpace, count)
  const width = sizeOf(observationSpace)
  const choices = choicesOf(actionSpace)
  const found = {
    steps: 0,
    returns: [] as number[],
    lengths: [] as number[],
    rewards: [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY] as [number, number],
    lowest: new Float32Array(width).fill(Number.POSITIVE_INFINITY),
    highest: new Float32Array(width).fill(Number.NEGATIVE_INFINITY),
  }
  const running = new RunningEpisodes(count, (_, episodeReturn, length) => {
    found.returns.push(episodeReturn)
    found.lengths.push(length)
  })
  const tookMs: number[] = []
  let handovers = 0
  const see = (): void => {
    hear?.(out)
    const { lowest, highest } = found
    for (let i = 0; i < out.observations.length; i++) {
      if (team?.present[Math.floor(i / width)] === 0) continue
      const value = out.observations[i]!
      const element = i % width
      if (value < lowest[element]!) lowest[element] = value
      if (value > highest[element]!) highest[element] = value
    }
  }
  vector.reset(seed, out.observations)
  see()
  for (let step = 0; step < steps && (continues() || step === 0); step++) {
    for (let row = 0; row < count; row++) {
      const action = sampleAction(actionSpace, random, actionMasks?.observations.subarray(row * choices, (row + 1) * choices))
      if (typeof action === 'number') actions[row] = action
      else actions.set(action, row * action.length)
    }
    choose?.(actions)
    const moved = movers?.observations.slice() ?? []
    const beganMs = nowMs()
    vector.step(actions, out)
    tookMs.push(nowMs() - beganMs)
    unscale(vector, out.rewards)
    see()
    for (const [row, player] of moved.entries()) {
      if (player === 1) out.rewards[row] = 0 - out.rewards[row]!
      if (player !== movers!.observations[row]) handovers++
    }
    for (const [row, reward] of out.rewards.entries()) {
      if (team?.absent[row] !== 1) found.rewards = [Math.min(found.rewards[0], reward), Math.max(found.rewards[1], reward)]
    }
    running.add(out.rewards, out.terminated, out.truncated, team)
    found.steps += count
  }
  return {
    ...found,
    ...(movers && { handovers }),
    stepMs: tookMs.sort((a, b) => a - b)[Math.floor(tookMs.length / 2)]!,
  }
}

/** Returns a function that is true until `ms` have passed since its first call. */
export function forMs(ms: number, nowMs: () => number): () => boolean {
  let endMs = Number.POSITIVE_INFINITY
  return () => {
    endMs = Math.min(endMs, nowMs() + ms)
    return nowMs() < endMs
  }
}
