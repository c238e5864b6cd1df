/** Where the goals of a goal-conditioned environment are in its flat observation. */
import { GrapevineError } from '../../util/errors.ts'
import { spansOf } from './spans.ts'
import type { BoxSpace } from './types.ts'

/** Gymnasium's keys, and their spelling in TypeScript. */
export const ACHIEVED_KEYS: readonly unknown[] = ['achieved_goal', 'achievedGoal']
export const DESIRED_KEYS: readonly unknown[] = ['desired_goal', 'desiredGoal']

export interface GoalLayout {
  /** The index of each goal's first value. */
  readonly achieved: number
  readonly desired: number
  /** The number of values in one goal. */
  readonly size: number
}

/** Null unless the space has both goals, as vectors of the same size. */
export function goalLayout(space: BoxSpace): GoalLayout | null {
  const spanOf = (keys: readonly unknown[]) => spansOf(space).find((_, part) => keys.includes(space.parts?.[part]?.name))
  const [achieved, desired] = [spanOf(ACHIEVED_KEYS), spanOf(DESIRED_KEYS)]
  if (achieved?.kind !== 'vector' || desired?.kind !== 'vector' || achieved.size !== desired.size) return null
  return { achieved: achieved.from, desired: desired.from, size: achieved.size }
}

export function rewardFailure(reason: string): GrapevineError {
  const message = `Hindsight replay asked the environment about another goal, and ${reason}; make it accept any achieved goal as the desired one.`
  return new GrapevineError('hindsight', 'local', message, { reason })
}
