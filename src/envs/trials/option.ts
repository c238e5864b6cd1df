/** The option `trialEpisodes`, which every environment takes: so many of its episodes on one variant are one trial (trials.ts). */

type Options = Readonly<Record<string, unknown>>

export const TRIAL_EPISODES = 'trialEpisodes'

/** A trial has to fit into a rollout, which has at most so many steps. */
export const TRIAL_EPISODES_MAX = 65_536

export function hasTrials(options: Options): boolean {
  return options[TRIAL_EPISODES] !== undefined
}

export function withoutTrials({ [TRIAL_EPISODES]: _, ...rest }: Options): Options {
  return rest
}
