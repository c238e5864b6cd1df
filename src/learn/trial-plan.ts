/**
 * Defaults for meta-learning as in RL² (`--set trialEpisodes`). A trial is several episodes on one random variant of the environment, which
 * the learner sees as one long episode. Such a run gets a recurrent layer, and rollouts that are long enough to hold whole trials.
 */

import type { Options } from '../envs/contract/options/options.ts'
import { hasTrials, TRIAL_EPISODES, TRIAL_EPISODES_MAX, withoutTrials } from '../envs/contract/options/trials.ts'
import type { VectorBuffers } from '../envs/contract/types.ts'
import { mayProbe } from '../envs/host/grants.ts'
import { UNHEARD } from '../envs/host/supervisor.ts'
import { findEnvironment, makeVectorEnv } from '../envs/registry.ts'
import { describedVector } from '../envs/rehearsal/fit/described.ts'
import { sampleVector } from '../envs/rehearsal/random-play.ts'
import { seededRandom } from '../util/random.ts'
import type { Preset } from './algorithms/definition.ts'
import { MAX_ROLLOUT_BYTES } from './limits.ts'
import { TRIALS } from './presets.ts'

/** Units of the recurrent layer. */
export const TRIAL_MEMORY_UNITS = 64

/** The random play that measures the episode length ends after this many episodes, or after PLAYED_STEPS steps. */
const PLAYED_EPISODES = 8
const PLAYED_STEPS = 512

/**
 * The target size of a rollout in steps, and the range for the number of environments. Many environments are needed because a trial's
 * return depends mostly on which variant it drew.
 */
const ROLLOUT_STEPS = 1_280
const ENVIRONMENTS = { least: 8, most: 64 }

/** The minibatches per PPO rollout. */
const MINIBATCHES = 4

/** The key under which a run's presets are looked up. Presets that were tuned for an environment do not suit its trials. */
export function presetSubject(environment: string, options: Options): string {
  return hasTrials(options) ? TRIALS : environment
}

/**
 * Adapts an algorithm's default preset to trials of this environment. It plays a few episodes to measure their length, and throws if the
 * environment does.
 */
export function trialPreset({ hyperparameters: preset, swarm, ...rest }: Preset, id: string, options: Options): Preset {
  const { steps, observationBytes } = episodeOf(id, withoutTrials(options))
  const trialSteps = Math.min(steps * Number(options[TRIAL_EPISODES]), TRIAL_EPISODES_MAX)
  const rolloutLength = trialSteps * Math.ceil(ROLLOUT_STEPS / ENVIRONMENTS.most / trialSteps)
  // Without epochs there is only one update per rollout, and large rollouts would leave too few updates for the policy to learn to use the
  // previous reward, which is part of its observation.
  const hasEpochs = 'epochs' in preset
  const wanted = Math.max(ENVIRONMENTS.least, hasEpochs ? Math.floor(ROLLOUT_STEPS / rolloutLength) : 0)
  const environments = Math.max(1, Math.min(wanted, Math.floor(MAX_ROLLOUT_BYTES / observationBytes / rolloutLength)))
  // The horizon must span the trial, because what the policy finds out in the first episode pays in the last.
  const gamma = Math.max(Number(preset.gamma), 1 - 1 / trialSteps)
  const batchSize = Math.min(rolloutLength * Math.ceil(environments / MINIBATCHES), TRIAL_EPISODES_MAX)
  const rates = { learningRate: 0.003, finalLearningRate: 0.0001 }
  const hyperparameters = { ...preset, environments, rolloutLength, gamma, ...rates, ...(hasEpochs && { batchSize, epochs: 2 }) }
  return { ...rest, hyperparameters, ...(swarm && { swarm: { ...swarm, shrink: 1 } }) }
}

/**
 * `steps` is the episode length if all random episodes have the same one. Otherwise it is the time limit, or without one twice the longest
 * episode. An environment that may not be probed is not played.
 */
function episodeOf(id: string, options: Options): { readonly steps: number; readonly observationBytes: number } {
  const { maxEpisodeSteps: limit = findEnvironment(id, options).maxEpisodeSteps } = options as { maxEpisodeSteps?: number | null }
  if (!mayProbe()) return { steps: limit ?? PLAYED_STEPS, observationBytes: describedVector(id, options).observationSpace.low.byteLength }
  const vector = makeVectorEnv(id, 1, options, UNHEARD)
  try {
    let episodes = 0
    const hear = ({ terminated, truncated }: VectorBuffers) => {
      episodes += terminated[0]! | truncated[0]!
    }
    const continues = () => episodes < PLAYED_EPISODES
    const { lengths } = sampleVector(vector, {
      seed: 0,
      random: seededRandom('trials'),
      steps: PLAYED_STEPS,
      nowMs: () => 0,
      continues,
      hear,
    })
    const longest = lengths.length === 0 ? PLAYED_STEPS : Math.max(...lengths)
    const isFixed = lengths.length > 1 && lengths.every((length) => length === longest)
    return { steps: isFixed ? longest : (limit ?? 2 * longest), observationBytes: vector.observationSpace.low.byteLength }
  } finally {
    vector.close()
  }
}
