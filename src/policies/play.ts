/** One episode of a trained policy as images. */

import type { Engine } from '../engines/engine.ts'
import { type Picture, withAspect } from '../envs/picture.ts'
import { rasterise } from '../envs/raster.ts'
import { findEnvironment, makeEnv } from '../envs/registry.ts'
import { vectorOfSingles } from '../envs/singles/from-singles.ts'
import { choicesOf } from '../envs/spaces.ts'
import { hasTrials } from '../envs/trials/option.ts'
import { inTrials } from '../envs/trials/trials.ts'
import type { Environment } from '../envs/types.ts'
import { EpisodeRunner } from '../learn/evaluate/episode-runner.ts'
import { playedVector } from '../learn/evaluate/match.ts'
import type { OpponentChoice } from '../learn/evaluate/opponents.ts'
import type { PolicyFile } from '../ports/policy.ts'
import { GrapevineError } from '../util/errors.ts'
import { seededRandom } from '../util/random.ts'
import { replicaOf } from './evaluate-policy.ts'

export interface PlayOptions {
  readonly deterministic: boolean
  readonly seed: number
  /** Of a game, in which the policy is player 0; absent: that of its run. */
  readonly opponent?: OpponentChoice | undefined
  /** Pixels of one picture. */
  readonly width: number
  readonly height: number
  readonly maxFrames: number
  /** Asked after each frame: whether to end before the episode does. */
  readonly isLate?: () => boolean
}

/** As far as it was played. */
export interface PlayedEpisode {
  readonly episodeReturn: number
  readonly steps: number
  readonly isOver: boolean
}

/** RGB bytes [height, width, 3], one for each step and one before the first. Throws `no_picture` where the environment does not render. */
export function* playPictures(
  policy: PolicyFile,
  engine: Engine,
  { deterministic, seed, opponent, width, height, maxFrames, isLate }: PlayOptions,
): Generator<Uint8Array, PlayedEpisode> {
  const { environment, network } = policy.facts
  const { id, options } = environment
  const single = makeEnv(id, { ...options, ...findEnvironment(id, options).drawn })
  let runner: EpisodeRunner | undefined
  try {
    if (single.render === undefined) throw new GrapevineError('no_picture', 'local', `Environment ${id} does not render; leave out --gif.`)
    let picture: Picture
    let ended: PlayedEpisode | null = null
    // A vector resets within the step that ends an episode, so the image is taken inside that step.
    const filmed = afterEachStep(single, () => (picture = single.render!()))
    // Without a mask in `info`, all discrete actions are allowed. As a team, a lost life passes as it does in evaluation.
    const episodes = vectorOfSingles([filmed], () => choicesOf(single.actionSpace) > 0, !hasTrials(options))
    const vector = inTrials(episodes, id, options)
    runner = new EpisodeRunner(playedVector(policy.facts, vector, opponent), network, engine, (_, episodeReturn, steps) => {
      ended = { episodeReturn, steps, isOver: true }
    })
    runner.load(replicaOf(policy))
    runner.reset(seed)
    picture = single.render()
    const random = deterministic ? null : seededRandom(seed, 'policy')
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
