/**
 * Detects whether two instances with different seeds play the same sequence of varying episodes. Both take the same actions, and repeat
 * them in every episode, so a deterministic environment shows no variation and is not reported. The test ends at the first difference
 * between the instances.
 */
import { digestOf } from '../../util/digest.ts'
import { seededRandom } from '../../util/random.ts'
import { allocateActions, allocateBuffers } from '../contract/buffers.ts'
import { SURVEY_REPEAT_MS, SURVEY_STEPS, SURVEY_STEPS_MIN, TWIN_EPISODE_MS, TWINS_MS } from '../contract/limits.ts'
import { choicesOf, sampleAction } from '../contract/spaces.ts'
import type { VectorEnvironment } from '../contract/types.ts'
import { unscale } from '../wrappers/task-rewards.ts'
import { forMs } from './random-play.ts'
import { COMPARED_EPISODES, Repeats } from './repeats.ts'

/** Whether both halves of `values`, one per instance, are equal. */
export function halvesAgree(values: Float32Array | Uint8Array): boolean {
  const half = values.length / 2
  return values.subarray(0, half).every((value, i) => value === values[half + i])
}

/**
 * Whether the two instances in `pair` play the same sequence of varying episodes. They must be new, and their first reset must have
 * returned `observations`. `stepMs` is the duration of one row's step.
 */
export function areTwins(pair: VectorEnvironment, observations: Float32Array, stepMs: number, nowMs: () => number): boolean {
  const { actionSpace, actionMasks, team, count } = pair
  const [out, actions, choices] = [allocateBuffers(pair), allocateActions(actionSpace, count), choicesOf(actionSpace)]
  out.observations.set(observations)
  const steps = Math.max(SURVEY_STEPS_MIN, Math.min(SURVEY_STEPS, TWIN_EPISODE_MS / (count * stepMs)))

  /**
   * Plays the first steps of an episode and returns their digest, or null if the instances differ. Afterwards the next episode has begun.
   */
  const playEpisode = (): string | null => {
    const random = seededRandom(0, 'twins')
    const digests: number[] = []
    for (let step = 0; step < steps; step++) {
      if (!halvesAgree(out.observations) || (actionMasks && !halvesAgree(actionMasks.observations))) return null
      digests.push(digestOf(out.observations))
      for (let row = 0; row < count / 2; row++) {
        const action = sampleAction(actionSpace, random, actionMasks?.observations.subarray(row * choices, (row + 1) * choices))
        actions.set(typeof action === 'number' ? [action] : action, (row * actions.length) / count)
      }
      actions.copyWithin(actions.length / 2, 0)
      pair.step(actions, out)
      unscale(pair, out.rewards)
      if (![out.rewards, out.terminated, out.truncated].every(halvesAgree)) return null
      digests.push(digestOf(out.rewards))
      if (team?.over[0] ?? out.terminated[0]! | out.truncated[0]!) return digests.join()
    }
    pair.reset(null, out.observations)
    return digests.join()
  }

  const repeats = new Repeats(2)
  const [inTime, inLongerTime] = [forMs(TWINS_MS, nowMs), forMs(SURVEY_REPEAT_MS, nowMs)]
  for (let played = 0; played < COMPARED_EPISODES && (inTime() || (repeats.needsMore(0) && inLongerTime())); played++) {
    const mark = playEpisode()
    if (mark === null) return false
    for (const copy of [0, 1]) repeats.add(copy, mark)
  }
  return repeats.copies > 0
}
