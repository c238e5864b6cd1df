/** The form of a small task, and the pieces from which the tasks of this folder are made. */

import { boxSpace } from '../../../src/envs/contract/spaces.ts'
import type { BoxSpace, Environment, Space } from '../../../src/envs/contract/types.ts'
import { makeEnv } from '../../../src/envs/registry.ts'
import { chance } from '../tasks/chance.ts'

export type Random = () => number
export type Rule = (observation: Float32Array) => number | ArrayLike<number>

export interface SmallTask {
  make(): Environment
  /** The environment of the evaluation, if it differs from that of training. */
  makeEvaluated?(): Environment
  /** Hyperparameters that belong to the task. */
  readonly set?: Readonly<Record<string, string>>
  readonly maxEpisodeSteps?: number
  /** The time limit in the evaluation, if it differs from that of training. */
  readonly evaluatedSteps?: number
  /** The budget, in thousands of steps. */
  readonly thousands: number
  /** The episodes of the final evaluation. */
  readonly episodes: number
  /** What scores 1: a rule, or a return. */
  readonly reference: Rule | number
  /** The constant action that scores 0. If absent, random actions score 0. */
  readonly idle?: number
  /** What scores 0 where random actions must keep to a mask. */
  baseline?(observation: Float32Array, random: Random): number
  /** Set if the task was first run after the recipe was fixed. */
  readonly isUnseen?: true
}

export interface Episode {
  look(): ArrayLike<number>
  /** Returns the reward. `first` is the discrete action, or the first of `all` continuous ones. `step` counts from 1. */
  act(first: number, step: number, all: Float32Array): number
  isOver?(step: number): boolean
}

/** Every unseen task has the same budget, so that none is fitted to its result. */
export const UNSEEN = { isUnseen: true, thousands: 100 } as const

export const readings = (size: number): BoxSpace => boxSpace([size], -Infinity, Infinity)
export const shares = (size: number): BoxSpace => boxSpace([size], 0, 1)
export const continuous = (size: number): BoxSpace => boxSpace([size], -1, 1)
export const discrete = (n: number): Space => ({ kind: 'discrete', n })

export const between = (random: Random, low: number, high: number): number => low + (high - low) * random()
/** Nearly normal, with a variance of 1. */
export const normal = (random: Random): number => 2 * (random() + random() + random() - 1.5)
export const clip = (value: number, low = -1, high = 1): number => Math.max(low, Math.min(high, value))
export const argmax = (values: readonly number[]): number => values.indexOf(Math.max(...values))

export function times(count: number, make: (i: number) => number): number[] {
  const values: number[] = []
  for (let i = 0; i < count; i++) values.push(make(i))
  return values
}

export function episodic(observationSpace: BoxSpace, actionSpace: Space, begin: (random: Random) => Episode): () => Environment {
  const none = new Float32Array(0)
  return () => {
    const observation = new Float32Array(observationSpace.low.length)
    let random = chance(0)
    let episode: Episode
    let step = 0
    return {
      observationSpace,
      actionSpace,
      reset({ seed } = {}) {
        if (seed !== undefined) random = chance(seed)
        episode = begin(random)
        step = 0
        return { observation: Float32Array.from(episode.look()), info: {} }
      },
      step(action) {
        const reward = typeof action === 'number' ? episode.act(action, ++step, none) : episode.act(action[0]!, ++step, action)
        observation.set(episode.look())
        return { observation, reward, terminated: episode.isOver?.(step) ?? false, truncated: false, info: {} }
      },
      close() {},
    }
  }
}

/** `inner` with some of its methods replaced. */
export function changed(inner: Environment, changes: Partial<Environment>): Environment {
  const { observationSpace, actionSpace } = inner
  return { observationSpace, actionSpace, reset: (how) => inner.reset(how), step: (action) => inner.step(action), close() {}, ...changes }
}

export const builtIn = (id: string) => (): Environment => changed(makeEnv(id), {})
