/** Renders one episode of a trained policy as images. */

import type { Engine } from '../engines/engine.ts'
import { hasTrials } from '../envs/contract/options/trials.ts'
import { type Picture, withAspect } from '../envs/contract/picture.ts'
import { rasterise } from '../envs/contract/raster.ts'
import { seedsFrom } from '../envs/contract/seeds.ts'
import { choicesOf } from '../envs/contract/spaces.ts'
import type { Environment } from '../envs/contract/types.ts'
import { UNHEARD } from '../envs/host/supervisor.ts'
import { vectorOfSingles } from '../envs/javascript/vector.ts'
import { findEnvironment, makeEnv } from '../envs/registry.ts'
import { inTrials } from '../envs/wrappers/trials/trials.ts'
import { EpisodeRunner } from '../learn/evaluate/episode-runner.ts'
import { playedVector } from '../learn/evaluate/match.ts'
import type { OpponentChoice } from '../learn/evaluate/opponents.ts'
import type { PolicyFile } from '../ports/policy.ts'
import { GrapevineError } from '../util/errors.ts'
import { seededRandom } from '../util/random.ts'
import { replicaOf } from './saved-statistics.ts'

export interface PlayOptions {
  readonly deterministic: boolean
  readonly seed: number
  /** Which episode of an evaluation with this seed is played. The default is the first. */
  readonly episode?: number
  /** The opponent in a two-player game, where the policy is player 0. Defaults to the opponent of the policy's run. */
  readonly opponent?: OpponentChoice | undefined
  /** The size of a frame in pixels. */
  readonly width: number
  readonly height: number
  readonly maxFrames: number
  /** Called after each frame. Returning true stops the recording before the episode ends. */
  readonly isLate?: () => boolean
}

/** The result of an episode, up to the last step that was played. */
export interface PlayedEpisode {
  readonly episodeReturn: number
  readonly steps: number
  readonly isOver: boolean
}

/**
 * Yields RGB bytes [height, width, 3]: one frame after the reset and one per step. Throws `no_picture` if the environment does not render.
 */
export function* playPictures(
  policy: PolicyFile,
  engine: Engine,
  { deterministic, seed, episode = 0, opponent, width, height, maxFrames, isLate }: PlayOptions,
): Generator<Uint8Array, PlayedEpisode> {
  const { environment, network } = policy.facts
  const { id, options } = environment
  const make = () => makeEnv(id, { ...options, ...findEnvironment(id, options).drawn })
  const single = make()
  let runner: EpisodeRunner | undefined
  try {
    if (single.render === undefined) throw new GrapevineError('no_picture', 'local', `Environment ${id} does not render; leave out --gif.`)
    let picture: Picture
    let ended: PlayedEpisode | null = null
    // A vector environment resets within the step that ends an episode, so the frame is rendered inside that step, before the reset.
    const unused = [afterEachStep(single, () => (picture = single.render!()))]
    // Any environment with discrete actions is treated as masked; if its `info` has no mask, all actions are allowed. `asTeam`
    // gives the vector the multi-agent interface, which reports the end of a whole game. Losing a life in Atari then does not end the
    // recording, just as it does not end an evaluation episode. Meta-learning trials (several episodes of one task) do not use that
    // interface.
    const serving = { masked: choicesOf(single.actionSpace) > 0, asTeam: !hasTrials(options) }
    // A fault ends the episode, and with it the recording.
    const episodes = vectorOfSingles(id, () => unused.pop() ?? make(), serving, UNHEARD)
    const vector = inTrials(episodes, id, options)
    runner = new EpisodeRunner(playedVector(policy.facts, vector, opponent), network, engine, (_, episodeReturn, steps) => {
      ended = { episodeReturn, steps, isOver: true }
    })
    runner.load(replicaOf(policy))
    runner.reset(seedsFrom(seed) + episode)
    picture = single.render()
    const rows = Array.from({ length: vector.count }, (_, agent) => seededRandom(seed, 'episode', episode, agent))
    const random = deterministic ? null : Object.assign(seededRandom(seed, 'evaluation'), { rows })
    for (let frame = 1; ; frame++) {
      yield rasterise(withAspect(picture, width / height), width, height)
      if (ended !== null) return ended
      if (frame >= maxFrames || isLate?.() === true)
        return { episodeReturn: runner.running.returnOf(0, vector.count), steps: frame - 1, isOver: false }
      runner.observe()
      runner.step(random)
    }
  } finally {
    if (runner === undefined) single.close()
    else runner.dispose()
  }
}

function afterEachStep(inner: Environment, stepped: () => void): Environment {
  const { observationSpace, actionSpace, agents = 1, players } = inner
  return {
    ...{ observationSpace, actionSpace, agents, ...(players && { players }) },
    reset: (options) => inner.reset(options),
    step(action) {
      const result = inner.step(action)
      stepped()
      return result
    },
    close: () => inner.close(),
  }
}
