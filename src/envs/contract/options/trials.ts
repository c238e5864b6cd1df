/**
 * The option `trialEpisodes`, which every environment takes: the number of episodes that form a trial. For meta-RL, those episodes are
 * played on one variant of the environment (such as one maze), and the policy sees them as one episode (trials.ts).
 */
import type { Options } from './options.ts'

export const TRIAL_EPISODES = 'trialEpisodes'

/** The most episodes in a trial. A trial must fit into a rollout, which has at most this many steps. */
export const TRIAL_EPISODES_MAX = 65_536

export function hasTrials(options: Options): boolean {
  return options[TRIAL_EPISODES] !== undefined
}

export function withoutTrials({ [TRIAL_EPISODES]: _, ...rest }: Options): Options {
  return rest
}
