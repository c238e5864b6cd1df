/** Plays demonstrated episodes back through the run's wrappers, so that they look as a learner would have seen them. */
import { allocateActions, allocateBuffers } from '../../envs/buffers.ts'
import { sizeOf } from '../../envs/spaces.ts'
import type { Space, VectorEnvironment } from '../../envs/types.ts'
import { actionBounds } from '../../envs/wrappers/actions.ts'
import { RunningMoments } from '../../envs/wrappers/moments.ts'
import { wrapFor } from '../../envs/wrappers/upgrade-images.ts'
import type { Demonstration } from '../../ports/demonstrations.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Normaliser } from '../../ports/replica.ts'
import type { Spaces } from './read.ts'

/** These wrappers change what happens in an episode, so they do not apply to recorded ones. */
const LEFT_OUT = ['timeLimit', 'stickyActions', 'clipAction']

export interface Wrapped {
  readonly episodes: readonly Demonstration[]
  /** The statistics over all episodes, with which every episode was normalised. */
  readonly normalisers: readonly Normaliser[]
}

/** With `deferred`, observations are left unnormalised, for the learner to normalise later. */
export function wrapEpisodes(
  episodes: readonly Demonstration[],
  { observationSpace, actionSpace }: Spaces,
  { wrappers, network }: Pick<LearnerSettings, 'wrappers' | 'network'>,
  deferred = false,
): Wrapped {
  const size = sizeOf(observationSpace)
  let [playing, at] = [episodes[0]!, 0]
  // The playback never signals an episode's end, so the final observation passes through the wrappers like any other.
  const playback: VectorEnvironment = {
    ...{ count: 1, observationSpace, actionSpace, close: () => undefined },
    reset: (_, observations) => observations.set(playing.observations.subarray(0, size)),
    step(_, { observations, rewards }) {
      observations.set(playing.observations.subarray((at + 1) * size, (at + 2) * size))
      rewards[0] = playing.rewards[at]!
    },
  }
  const used = wrappers.filter(({ id }) => !LEFT_OUT.includes(id))
  const wrapped = wrapFor(network.input, playback, used)
  if (wrapped.scaling !== null) wrapped.scaling.deferred = deferred
  const [out, action] = [allocateBuffers(wrapped), allocateActions(actionSpace, 1)]
  const forWrappers = rescaling(actionSpace, wrapped.actionSpace)
  const rescale = rescaling(actionSpace, network.critics === undefined ? wrapped.actionSpace : null)
  const play = (episode: Demonstration): Demonstration => {
    const rewards = new Float32Array(episode.rewards.length)
    const observations = new Float32Array((rewards.length + 1) * out.observations.length)
    playing = episode
    wrapped.reset(null, out.observations)
    observations.set(out.observations)
    for (at = 0; at < rewards.length; at++) {
      action.set(episode.actions.subarray(at * action.length, (at + 1) * action.length).map(forWrappers))
      wrapped.step(action, out)
      observations.set(out.observations, (at + 1) * out.observations.length)
      rewards[at] = out.rewards[0]!
    }
    return { ...episode, observations, rewards, actions: episode.actions.map(rescale) }
  }
  if (wrapped.moments.length > 0) for (const episode of episodes) play(episode)
  for (const moments of wrapped.moments) moments.frozen = true
  const normalisers = wrapped.moments.map((moments) => moments.all())
  const ofRewards = used.findIndex(({ id }) => id === 'normaliseRewards')
  if (playing.lacksRewards && ofRewards >= 0) {
    // Missing rewards were filled with zeros. Reset the reward normaliser, so that those zeros do not set the scale of real rewards.
    const at = wrapFor(network.input, playback, used.slice(0, ofRewards)).moments.length
    normalisers[at] = new RunningMoments(wrapped.moments[at]!.size).all()
  }
  return { episodes: episodes.map(play), normalisers }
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
