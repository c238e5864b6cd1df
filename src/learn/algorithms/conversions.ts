/** Converts the settings of other libraries that need more than a new name to become Grapevine's hyperparameters. */
import type { HyperValue } from '../../ports/learner-settings.ts'

type Values = Readonly<Record<string, HyperValue>>

export type Conversions = readonly {
  readonly names: readonly string[]
  /** What is accepted, or what to use instead. */
  readonly about: string
  /** Explains why `value` is refused. If absent, `about` is used. */
  why?(value: HyperValue): string
  /**
   * Returns our settings with the same effect. If the result is null or the function is absent, the setting is refused. `given` has all
   * settings that the user gave, under both the other library's names and ours.
   */
  convert?(value: HyperValue, given: Values, preset: Values): Partial<Values> | null
}[]

/** A conversion that accepts only the one value that describes what Grapevine always does. */
export function only(accepted: HyperValue): (value: HyperValue) => Values | null {
  return (value) => (value === accepted ? {} : null)
}

/** The `noiseCorrelation` that replaces gSDE (`use_sde`). */
const GSDE_CORRELATION = 0.9

/** gSDE multiplies its standard deviation by the norm of the policy's last hidden layer. This is the logarithm of a norm of 4. */
const GSDE_LOG_NORM = 1.4

/**
 * Maps Stable-Baselines3's gSDE settings to correlated noise. `hasLogStd` is false if the network computes its standard deviation from the
 * observation, as in SAC.
 */
export function gsdeConversions(hasLogStd: boolean): Conversions {
  const onlyWithGsde = (value: HyperValue, { use_sde }: Values): Values | null => (use_sde === true || value === false ? {} : null)
  const logStd: Conversions[number] = {
    names: ['log_std_init'],
    about: `it is logStdInit; with use_sde, ${GSDE_LOG_NORM} is added for the norm of the features by which gSDE multiplies`,
    convert: (value, { use_sde }) => ({ logStdInit: use_sde === true && typeof value === 'number' ? value + GSDE_LOG_NORM : value }),
  }
  return [
    {
      names: ['use_sde'],
      about: `True is noiseCorrelation=${GSDE_CORRELATION}: the noise is correlated in time, but unlike gSDE's it does not depend on the state`,
      convert: (value) => (value === true ? { noiseCorrelation: GSDE_CORRELATION } : only(false)(value)),
    },
    {
      names: ['sde_sample_freq'],
      about: 'it is noiseSteps; -1 keeps that default',
      convert: (noiseSteps) => (noiseSteps === -1 ? {} : { noiseSteps }),
    },
    ...(hasLogStd ? [logStd] : []),
    {
      names: ['use_expln', ...(hasLogStd ? [] : ['log_std_init'])],
      about: "it describes gSDE's weights, so it is accepted only with use_sde, and has no effect",
      convert: onlyWithGsde,
    },
  ]
}

/** The steps in a `train_freq` such as `4` or `(4, "step")`. NaN for anything else. */
function stepsOf(trainFreq: HyperValue): number {
  const [, plain, paired] = /^([1-9]\d*)$|^[[(]\s*([1-9]\d*)\s*,\s*["']?step["']?\s*[\])]$/.exec(String(trainFreq)) ?? []
  return Number(plain ?? paired)
}

/** The conversions for algorithms with a replay buffer. `trainFreq` is Stable-Baselines3's default for `train_freq`. */
export function offPolicyConversions(trainFreq: number): Conversions {
  const ratio = ({ rolloutLength = trainFreq, gradient_steps: updates = 1, environments = 1 }: Values) => {
    const updatesPerStep = updates === -1 ? 1 : Number(updates) / (Number(rolloutLength) * Number(environments))
    // An invalid operand is reported by its own validation, so nothing is set here.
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
    {
      names: ['optimize_memory_usage', 'byteObservations', 'byte_observations'],
      about: 'True and False have no effect, because the replay buffer always stores each frame once, in its own type',
      convert: (value) => (typeof value === 'boolean' ? {} : null),
    },
    { names: ['action_noise', 'noise_type', 'noise_std'], about: 'no noise is added to actions', convert: only(null) },
  ]
}
