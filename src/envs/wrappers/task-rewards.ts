/**
 * Reports a task's own rewards where wrappers inside the environment, such as Gymnasium's NormalizeReward, scale them for learning. The
 * learner still gets the scaled rewards.
 */
import type { VectorEnvironment } from '../contract/types.ts'
import { type Layer, overlay, type WrapContext } from './layer.ts'

/** Replaces those of the last step's `rewards` that a wrapper inside `environment` has scaled. */
export function unscale(environment: VectorEnvironment, rewards: Float32Array): void {
  if (environment.taskReward === undefined) return
  for (let row = 0; row < rewards.length; row++) rewards[row] = environment.taskReward(row) ?? rewards[row]!
}

export function reportTaskRewards(inner: VectorEnvironment, _options: unknown, context: WrapContext): Layer {
  const rawRewards = context.rawRewards ?? new Float32Array(inner.count)
  const environment = overlay(inner, {
    step(actions, out) {
      inner.step(actions, out)
      if (!context.rawRewards) rawRewards.set(out.rewards)
      unscale(inner, rawRewards)
    },
  })
  return { environment, rawRewards }
}
