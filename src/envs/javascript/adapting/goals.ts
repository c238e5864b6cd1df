/**
 * For hindsight replay: calls a custom JavaScript environment's `computeReward` and `computeTerminated` on batches of flat goals, and
 * checks them against `step`. The Python counterpart is the bridge's goals.py.
 */

import type { Offsets } from '../../../ports/files.ts'
import type { Goals } from '../../../ports/goals.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { seededRandom } from '../../../util/random.ts'
import { type Leaf, leavesOf, type OwnEnvironment } from '../../contract/declared.ts'
import { ACHIEVED_KEYS, DESIRED_KEYS, goalLayout, rewardFailure } from '../../contract/goals.ts'
import { flatOffsets } from '../../contract/options/offsets.ts'
import { randomActions } from '../../contract/spaces.ts'
import { sequencesIn } from '../../contract/spans.ts'
import type { BoxSpace, ComputeRewards, Environment } from '../../contract/types.ts'
import { mayProbe } from '../../host/grants.ts'
import { decodeGoalInfo } from './goal-infos.ts'

/** The number of random steps whose rewards the check compares. It is small because a step may be slow. */
const CHECKED_STEPS = 32

/** While the reward seems not to depend on the goal, the check resets the environment after this many steps to get another goal. */
const STEPS_BEFORE_NEW_GOAL = 4

/** The relative difference between two rewards that the check accepts, because goals are rounded to float32. */
const TOLERANCE = 1e-3

/**
 * The relative difference between two rewards that counts as rounding during training. Training adds any larger difference between a step's
 * real and computed reward to the step's relabelled rewards, and drops a smaller one. So this limit is stricter than TOLERANCE.
 */
const ROUNDING = 1e-4

/** The absolute float32 error of a distance between two goals of moderate size. */
const ROUNDING_NEAR_ZERO = 1e-5

export function isSameReward(computed: number, real: number): boolean {
  return Math.abs(computed - real) <= ROUNDING * Math.abs(real) + ROUNDING_NEAR_ZERO
}

/**
 * Returns the batched reward function of the custom environment `own`, whose flat observation space is `space`. Returns undefined unless
 * `own` has an achieved goal, a desired goal and `computeReward`.
 */
export function rewardsOf(own: OwnEnvironment, space: BoxSpace, offsets: Offsets = []): ComputeRewards | undefined {
  const { computeReward = Reflect.get(own, 'compute_reward'), computeTerminated = Reflect.get(own, 'compute_terminated') } = own
  if (typeof computeReward !== 'function') return undefined
  const leaves = leavesOf(own.observationSpace, 'observationSpace')
  const [achievedLeaf, desiredLeaf] = [ACHIEVED_KEYS, DESIRED_KEYS].map((keys) => leaves.find(({ path }) => keys.includes(path[0])))
  if (achievedLeaf === undefined || desiredLeaf === undefined) return undefined
  const all = flatOffsets(offsets, sequencesIn(space), space.low.length)
  const restored = (goal: Float32Array, from: number) =>
    offsets.length === 0 ? goal : Float64Array.from(goal, (value, i) => value + all[from + i]!)
  return (pairs, infos) => {
    const { size, ...first } = goalLayout(space)!
    const rewards = new Float32Array(pairs.length / (2 * size))
    const terminated = typeof computeTerminated === 'function' ? new Uint8Array(rewards.length) : null
    try {
      for (let i = 0, at = 0; i < rewards.length; i++, at += 2 * size) {
        const achieved = unflattened(achievedLeaf, restored(pairs.subarray(at, at + size), first.achieved))
        const desired = unflattened(desiredLeaf, restored(pairs.subarray(at + size, at + 2 * size), first.desired))
        const info = decodeGoalInfo(infos[i])
        rewards[i] = computeReward.call(own, achieved, desired, info)
        if (terminated !== null) terminated[i] = computeTerminated.call(own, achieved, desired, info) ? 1 : 0
      }
    } catch (error) {
      throw rewardFailure(`computeReward${terminated === null ? '' : ' or computeTerminated'} threw "${messageOf(error)}"`)
    }
    return { rewards, terminated }
  }
}

/** Converts a flat goal back to the form of its declared space: one-hot values become integers again. */
function unflattened(leaf: Leaf, values: Float32Array | Float64Array): number | ArrayLike<number> {
  if (leaf.kind !== 'choices' || leaf.form === 'bits') return values
  let end = 0
  const chosen = leaf.counts.map((count, i) => {
    const first = end
    end += count
    return values.indexOf(1, first) - first + leaf.starts[i]!
  })
  return leaf.form === 'one' ? chosen[0]! : chosen
}

/**
 * Checks `computeRewards` against the rewards of random steps. If a step itself throws, the check ends without reporting a fault, because
 * training will report that error.
 */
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
  if (!mayProbe()) return null
  const random = seededRandom(0, 'goals')
  const goal = (observation: Float32Array, from: number) => observation.subarray(from, from + layout.size)
  let ignoresGoal = true
  let before = environment.reset({ seed: 0 })
  for (let step = 1; step <= CHECKED_STEPS; step++) {
    const after = environment.step(randomActions(environment, before.info.actionMask, random))
    // After a step that reaches the goal, the observation may already show the next goal, so both goals are tried.
    const achieved = goal(after.observation, layout.achieved)
    const goals = [goal(before.observation, layout.desired), goal(after.observation, layout.desired), achieved]
    const pairs = Float32Array.from(goals.flatMap((desired) => [...achieved, ...desired]))
    const info = new TextEncoder().encode(after.goalInfo)
    const { rewards, terminated } = environment.computeRewards!(pairs, [info, info, info])
    ignoresGoal &&= info.length > 0 && rewards[0] === rewards[2]
    if (!rewards.subarray(0, 2).some((reward) => Math.abs(reward - after.reward) <= TOLERANCE * (1 + Math.abs(after.reward))))
      return `computeReward gives ${rewards[0]} where step ${step} gave ${after.reward}; the reward must follow from the two goals and the info`
    if (terminated?.subarray(0, 2).includes(0) === false && !after.terminated)
      return `computeTerminated is true where step ${step} did not terminate`
    // An episode that began at its goal gives the same reward for the desired and the achieved goal. So new episodes are tried while the
    // goal seems not to matter.
    before = after.terminated || after.truncated || (ignoresGoal && step % STEPS_BEFORE_NEW_GOAL === 0) ? environment.reset() : after
  }
  return ignoresGoal
    ? 'computeReward gives the same whether the goal is reached or not; it must compare the two goals, since an info is that of the real goal'
    : null
}
