/** Plays demonstrated episodes back through the run's wrappers, so that they look as a learner would have seen them. */

import { allocateActions, allocateBuffers } from '../../envs/contract/buffers.ts'
import { sizeOf } from '../../envs/contract/spaces.ts'
import type { Space, VectorEnvironment } from '../../envs/contract/types.ts'
import { actionBounds } from '../../envs/wrappers/actions.ts'
import { RunningMoments } from '../../envs/wrappers/moments.ts'
import { wrapFor } from '../../envs/wrappers/upgrade-images.ts'
import type { Demonstration, ReplayedDemonstrations } from '../../ports/demonstrations.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Normaliser } from '../../ports/replica.ts'
import { stepsOf } from './items.ts'
import type { Spaces } from './read.ts'
import { StoredEpisodes } from './stored.ts'

/** These wrappers change what happens in an episode, so they do not apply to recorded ones. */
const LEFT_OUT = ['timeLimit', 'stickyActions', 'clipAction']

export interface Wrapped {
  readonly episodes: readonly Demonstration[]
  /** The statistics over all episodes, with which every episode was normalised. */
  readonly normalisers: readonly Normaliser[]
  /** A copy of the episodes for a learner's thread. */
  replayed(): ReplayedDemonstrations
}

/** With `deferred`, observations are left unnormalised, for the learner to normalise later. */
export function wrapEpisodes(
  episodes: readonly Demonstration[],
  { observationSpace, actionSpace }: Spaces,
  { wrappers, network }: Pick<LearnerSettings, 'wrappers' | 'network'>,
  deferred = false,
): Wrapped {
  let [playing, at] = [episodes[0]!, 0]
  // The playback never signals an episode's end, so the final observation passes through the wrappers like any other.
  const playback: VectorEnvironment = {
    ...{ count: 1, observationSpace, actionSpace, close: () => undefined },
    reset: (_, observations) => playing.observe(0, observations, 0),
    step(_, { observations, rewards }) {
      playing.observe(at + 1, observations, 0)
      rewards[0] = playing.rewards[at]!
    },
  }
  const used = wrappers.filter(({ id }) => !LEFT_OUT.includes(id))
  const wrapped = wrapFor(network.input, playback, used)
  if (wrapped.scaling !== null) wrapped.scaling.deferred = deferred
  const [out, action] = [allocateBuffers(wrapped), allocateActions(actionSpace, 1)]
  const forWrappers = rescaling(actionSpace, wrapped.actionSpace)
  const rescale = rescaling(actionSpace, network.critics === undefined ? wrapped.actionSpace : null)
  /** Plays up to the observation of `step`, which must follow the last one or be 0. */
  const play = (episode: Demonstration, step: number): void => {
    playing = episode
    at = step - 1
    if (step === 0) wrapped.reset(null, out.observations)
    else {
      action.set(episode.actions.subarray(at * action.length, step * action.length).map(forWrappers))
      wrapped.step(action, out)
    }
  }
  if (wrapped.moments.length > 0)
    for (const episode of episodes) for (let step = 0; step <= episode.rewards.length; step++) play(episode, step)
  for (const moments of wrapped.moments) moments.frozen = true
  const normalisers = wrapped.moments.map((moments) => moments.all())
  const ofRewards = used.findIndex(({ id }) => id === 'normaliseRewards')
  if (playing.lacksRewards && ofRewards >= 0) {
    // Missing rewards were filled with zeros. Reset the reward normaliser, so that those zeros do not set the scale of real rewards.
    const at = wrapFor(network.input, playback, used.slice(0, ofRewards)).moments.length
    normalisers[at] = new RunningMoments(wrapped.moments[at]!.size).all()
  }
  const space = wrapped.observationSpace
  const stored = new StoredEpisodes(space, stepsOf(episodes) + episodes.length)
  const seen = episodes.map((episode): Demonstration => {
    const rewards = new Float32Array(episode.rewards.length)
    const observe = stored.add(rewards.length, (step, row) => {
      play(episode, step)
      row.set(out.observations)
      if (step > 0) rewards[step - 1] = out.rewards[0]!
    })
    return { ...episode, observe, rewards, actions: episode.actions.map(rescale) }
  })
  const replayed = () => ({ episodes: seen.map(({ observe: _, ...rest }) => rest), space, observations: stored.store.packed() })
  return { episodes: seen, normalisers, replayed }
}

/**
 * Maps the environment's continuous actions to the policy's action space `to`. A null `to` means the range [-1, 1] of a squashed policy.
 */
function rescaling(from: Space, to: Space | null): (value: number, index: number) => number {
  const [own, theirs, width] = [actionBounds(from), to && actionBounds(to), sizeOf(from)]
  return (value, index) => {
    const i = (index % width) - (width - own.length)
    const [bounds, [low, high]] = [own[i], theirs?.[i] ?? [-1, 1]]
    return bounds ? low + ((high - low) * (value - bounds[0])) / (bounds[1] - bounds[0] || 1) : value
  }
}
