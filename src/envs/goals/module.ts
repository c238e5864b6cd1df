/** A module's `computeReward` and `computeTerminated`, called for batches of flat goals and checked against `step`. In Python: the bridge's goals.py. */
import type { Goals } from '../../ports/goals.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { type Leaf, leavesOf, type OwnEnvironment } from '../module/declared.ts'
import { randomActions } from '../spaces.ts'
import type { BoxSpace, ComputeRewards, Environment } from '../types.ts'
import { decodeGoalInfo } from './infos.ts'
import { ACHIEVED_KEYS, DESIRED_KEYS, goalLayout } from './layout.ts'

/** Random steps whose rewards are compared: few, because a step may be slow. */
const CHECKED_STEPS = 32

/** Steps after which the check tries another episode's goal. */
const BLIND_EPISODE_STEPS = 4

/** Relative difference between two rewards that goals in float32 explain. */
const TOLERANCE = 1e-3

/** The same during training. It is smaller, because a difference below it is lost under other goals. */
const ROUNDING = 1e-4

/** What a distance between two goals of moderate size loses in float32. */
const ROUNDING_NEAR_ZERO = 1e-5

export function isSameReward(computed: number, real: number): boolean {
  return Math.abs(computed - real) <= ROUNDING * Math.abs(real) + ROUNDING_NEAR_ZERO
}

/** Undefined unless `own` has both goals and `computeReward`. `space`: its flat observation space. */
export function rewardsOf(own: OwnEnvironment, space: BoxSpace): ComputeRewards | undefined {
  const { computeReward = Reflect.get(own, 'compute_reward'), computeTerminated = Reflect.get(own, 'compute_terminated') } = own
  if (typeof computeReward !== 'function') return undefined
  const leaves = leavesOf(own.observationSpace, 'observationSpace')
  const [achievedLeaf, desiredLeaf] = [ACHIEVED_KEYS, DESIRED_KEYS].map((keys) => leaves.find(({ path }) => keys.includes(path[0])))
  if (achievedLeaf === undefined || desiredLeaf === undefined) return undefined
  return (pairs, infos) => {
    const { size } = goalLayout(space)!
    const rewards = new Float32Array(pairs.length / (2 * size))
    const terminated = typeof computeTerminated === 'function' ? new Uint8Array(rewards.length) : null
    try {
      for (let i = 0, at = 0; i < rewards.length; i++, at += 2 * size) {
        const achieved = unflattened(achievedLeaf, pairs.subarray(at, at + size))
        const desired = unflattened(desiredLeaf, pairs.subarray(at + size, at + 2 * size))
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
  let isBlind = true
  let before = environment.reset({ seed: 0 })
  for (let step = 1; step <= CHECKED_STEPS; step++) {
    const after = environment.step(randomActions(environment, before.info.actionMask, random))
    // A step that reaches the goal may already show the next one.
    const achieved = goal(after.observation, layout.achieved)
    const goals = [goal(before.observation, layout.desired), goal(after.observation, layout.desired), achieved]
    const pairs = Float32Array.from(goals.flatMap((desired) => [...achieved, ...desired]))
    const info = new TextEncoder().encode(after.goalInfo)
    const { rewards, terminated } = environment.computeRewards!(pairs, [info, info, info])
    isBlind &&= info.length > 0 && rewards[0] === rewards[2]
    if (!rewards.subarray(0, 2).some((reward) => Math.abs(reward - after.reward) <= TOLERANCE * (1 + Math.abs(after.reward))))
      return `computeReward gives ${rewards[0]} where step ${step} gave ${after.reward}; the reward must follow from the two goals and the info`
    if (terminated?.subarray(0, 2).includes(0) === false && !after.terminated)
      return `computeTerminated is true where step ${step} did not terminate`
    // An episode may have begun at its goal, so others are tried while the goal seems not to matter.
    before = after.terminated || after.truncated || (isBlind && step % BLIND_EPISODE_STEPS === 0) ? environment.reset() : after
  }
  return isBlind
    ? 'computeReward gives the same whether the goal is reached or not; it must compare the two goals, since an info is that of the real goal'
    : null
}
