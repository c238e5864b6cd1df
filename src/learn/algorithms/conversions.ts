/** How an algorithm reads other libraries' settings that are more than another name of a hyperparameter. */
import type { HyperValue } from '../../ports/learner-settings.ts'

type Values = Readonly<Record<string, HyperValue>>

export type Conversions = readonly {
  readonly names: readonly string[]
  /** What is accepted, or what to use instead. */
  readonly about: string
  /** Why this value is refused; absent: `about` says it. */
  why?(value: HyperValue): string
  /** Our settings with the same effect; null, or no function: there are none. `given`: all that was given, under their names and ours. */
  convert?(value: HyperValue, given: Values, preset: Values): Partial<Values> | null
}[]

/** For a setting whose one value describes what Grapevine always does. */
export function only(accepted: HyperValue): (value: HyperValue) => Values | null {
  return (value) => (value === accepted ? {} : null)
}

/** Of `4` and `(4, "step")`; NaN for anything else. */
function stepsOf(trainFreq: HyperValue): number {
  const [, plain, paired] = /^([1-9]\d*)$|^[[(]\s*([1-9]\d*)\s*,\s*["']?step["']?\s*[\])]$/.exec(String(trainFreq)) ?? []
  return Number(plain ?? paired)
}

/** Of algorithms with a replay buffer. `trainFreq`: Stable-Baselines3's default. */
export function offPolicyConversions(trainFreq: number): Conversions {
  const ratio = ({ rolloutLength = trainFreq, gradient_steps: updates = 1, environments = 1 }: Values) => {
    const updatesPerStep = updates === -1 ? 1 : Number(updates) / (Number(rolloutLength) * Number(environments))
    // An invalid operand has its own message.
    return updatesPerStep > 0 && Number.isFinite(updatesPerStep) ? { updatesPerStep } : {}
  }
  return [
    {
      names: ['train_freq', 'train_frequency'],
      about: 'it takes a number of steps, which is rolloutLength, and not of episodes',
      convert: (value, given) => (stepsOf(value) >= 1 ? { rolloutLength: stepsOf(value), ...ratio(given) } : null),
    },
    {
      names: ['gradient_steps'],
      about: 'it takes a whole number above 0, for updatesPerStep = gradient_steps / (train_freq * n_envs), or -1 for one update per step',
      convert: (value, given) => (value === -1 || (Number.isInteger(value) && Number(value) > 0) ? ratio(given) : null),
    },
    { names: ['optimize_memory_usage'], about: 'the replay buffer has one layout, so only False is accepted', convert: only(false) },
    { names: ['action_noise', 'noise_type', 'noise_std'], about: 'no noise is added to actions', convert: only(null) },
  ]
}
