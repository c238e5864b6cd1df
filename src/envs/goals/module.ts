/** A module's `computeReward` and `computeTerminated`, called for batches of flat goals and checked against `step`. In Python: the bridge's goals.py. */
import type { Goals } from '../../ports/goals.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { type Leaf, leavesOf, type OwnEnvironment } from '../module/declared.ts'
import { randomActions } from '../spaces.ts'
import type { BoxSpace, ComputeRewards, Environment } from '../types.ts'
import { ACHIEVED_KEYS, DESIRED_KEYS, goalLayout } from './layout.ts'

/** Random steps whose rewards are compared: few, because a step may be slow. */
const CHECKED_STEPS = 32

/** Relative difference between two rewards that goals in float32 explain. */
const TOLERANCE = 1e-3

/** Undefined unless `own` has both goals and `computeReward`. `space`: its flat observation space. */
export function rewardsOf(own: OwnEnvironment, space: BoxSpace): ComputeRewards | undefined {
  const { computeReward = Reflect.get(own, 'compute_reward'), computeTerminated = Reflect.get(own, 'compute_terminated') } = own
  if (typeof computeReward !== 'function') return undefined
  const leaves = leavesOf(own.observationSpace, 'observationSpace')
  const [achievedLeaf, desiredLeaf] = [ACHIEVED_KEYS, DESIRED_KEYS].map((keys) => leaves.find(({ path }) => keys.includes(path[0])))
  if (achievedLeaf === undefined || desiredLeaf === undefined) return undefined
  return (pairs) => {
    const { size } = goalLayout(space)!
    const rewards = new Float32Array(pairs.length / (2 * size))
    const terminated = typeof computeTerminated === 'function' ? new Uint8Array(rewards.length) : null
    try {
      for (let i = 0, at = 0; i < rewards.length; i++, at += 2 * size) {
        const achieved = unflattened(achievedLeaf, pairs.subarray(at, at + size))
        const desired = unflattened(desiredLeaf, pairs.subarray(at + size, at + 2 * size))
        rewards[i] = computeReward.call(own, achieved, desired, {})
        if (terminated !== null) terminated[i] = computeTerminated.call(own, achieved, desired, {}) ? 1 : 0
      }
    } catch (error) {
      throw rewardFailure(`computeReward${terminated === null ? '' : ' or computeTerminated'} threw "${messageOf(error)}"`)
    }
    return { rewards, terminated }
  }
}

export function rewardFailure(reason: string): GrapevineError {
  const message = `Hindsight replay asked the environment about another goal, and ${reason}; make it accept any achieved goal as the desired one.`
  return new GrapevineError('hindsight', 'local', message, { reason })
}

/** One-hot values become numbers again. */
function unflattened(leaf: Leaf, values: Float32Array): number | ArrayLike<number> {
  if (leaf.kind === 'numbers' || leaf.form === 'bits') return values
  let end = 0
  const chosen = leaf.counts.map((count, i) => {
    const first = end
    end += count
    return values.indexOf(1, first) - first + leaf.starts[i]!
  })
  return leaf.form === 'one' ? chosen[0]! : chosen
}

/** Plays an environment that has `computeRewards`. A failing step ends the check, and is left to training. */
export function checkGoals(environment: Environment): Goals {
  try {
    return { fault: disagreement(environment) }
  } catch (error) {
    return { fault: error instanceof GrapevineError && error.code === 'hindsight' ? String(error.data.reason) : null }
  }
}

function disagreement(environment: Environment): string | null {
  const layout = goalLayout(environment.observationSpace)
  if (layout === null) return 'achieved_goal and desired_goal must have the same shape, and be neither images nor nested'
  const random = seededRandom(0, 'goals')
  const goal = (observation: Float32Array, from: number) => observation.subarray(from, from + layout.size)
  let before = environment.reset({ seed: 0 })
  for (let step = 1; step <= CHECKED_STEPS; step++) {
    const after = environment.step(randomActions(environment, before.info.actionMask, random))
    // A step that reaches the goal may already show the next one.
    const pairs = [before, after].flatMap(({ observation }) => [
      ...goal(after.observation, layout.achieved),
      ...goal(observation, layout.desired),
    ])
    const { rewards, terminated } = environment.computeRewards!(Float32Array.from(pairs))
    if (!rewards.some((reward) => Math.abs(reward - after.reward) <= TOLERANCE * (1 + Math.abs(after.reward))))
      return `computeReward gives ${rewards[0]} where step ${step} gave ${after.reward}; the reward must follow from the two goals alone`
    if (terminated?.includes(0) === false && !after.terminated) return `computeTerminated is true where step ${step} did not terminate`
    before = after.terminated || after.truncated ? environment.reset() : after
  }
  return null
}
