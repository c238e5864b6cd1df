/** The settings of Stable-Baselines3 and rl-zoo3 that need a conversion, and not just a rename. */

import { type Conversions, only } from '../../learn/algorithms/conversions.ts'
import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import { listed } from '../../util/listed.ts'
import { readActivation } from '../task-choices.ts'
import { readEnvWrappers, WRAPPER_CLASSES } from './env-wrappers.ts'
import { layersOf, membersOf } from './policy-kwargs.ts'

export const HER_BUFFER = 'HerReplayBuffer'

const GSDE = 'only the default is accepted, except where ppo, a2c and sac serve gSDE with correlated noise'

const HER_KWARGS: Readonly<Record<string, unknown>> = {
  goal_selection_strategy: 'future',
  n_sampled_goal: 4,
  handle_timeout_termination: true,
  online_sampling: true,
}

/** The conversions that apply to every algorithm. */
export const COMMON_CONVERSIONS: Conversions = [
  {
    names: ['policy'],
    about: 'it takes MlpPolicy, CnnPolicy or MultiInputPolicy; the recurrent layer here is a GRU, which memory adds',
    convert: (policy) => (/^(Mlp|Cnn|MultiInput)Policy$/.test(String(policy)) ? { policy } : null),
  },
  { names: ['frame_stack'], about: 'it is frameStack', convert: (frames) => ({ frameStack: frames ?? 1 }) },
  {
    names: ['activation_fn'],
    about: 'it takes Tanh, ReLU or SiLU',
    convert: (value) => (readActivation(value) === null ? null : { activation: readActivation(value) }),
  },
  { names: ['log_std_init'], about: 'it is logStdInit', convert: (logStdInit) => ({ logStdInit }) },
  { names: ['use_sde_at_warmup', 'squash_output'], about: 'only False is accepted', convert: only(false) },
  { names: ['use_sde', 'use_expln'], about: GSDE, convert: only(false) },
  { names: ['sde_sample_freq'], about: GSDE, convert: only(-1) },
  { names: ['ortho_init'], about: 'it is orthogonalInit', convert: (orthogonalInit) => ({ orthogonalInit }) },
  { names: ['normalize_images'], about: 'images are scaled, so only True is accepted', convert: only(true) },
  {
    names: ['optimizer_kwargs'],
    about: 'it takes eps alone, which is optimiserEpsilon',
    convert(value) {
      const members = membersOf(value)
      if (members === null || Object.keys(members).some((name) => name !== 'eps')) return null
      return members.eps === undefined ? {} : { optimiserEpsilon: members.eps }
    },
  },
  {
    names: ['replay_buffer_class'],
    about: 'it takes HerReplayBuffer, which is hindsight=true',
    convert: (value) => (value === HER_BUFFER ? { hindsight: true } : value === null ? {} : null),
  },
  {
    names: ['replay_buffer_kwargs'],
    about: 'hindsight replay has goal_selection_strategy="future" and n_sampled_goal=4, and always passes infos',
    convert(value) {
      const members = membersOf(value)
      return members !== null && Object.entries(members).every(([name, member]) => name === 'copy_info_dict' || HER_KWARGS[name] === member)
        ? {}
        : null
    },
  },
  {
    names: ['env_wrapper', 'vec_env_wrapper'],
    about: `it takes ${listed(WRAPPER_CLASSES)} of Gymnasium and Stable-Baselines3`,
    why: (value) => `nothing here matches ${listed(readEnvWrappers(value).lacking)}; wrap the environment in the function that creates it`,
    convert(value) {
      const { lacking, frameStack, wrappers = [], isAtari } = readEnvWrappers(value)
      if (lacking.length > 0) return null
      return { ...(frameStack && { frameStack }), ...((wrappers.length > 0 || isAtari) && { env_wrapper: value }) }
    },
  },
  { names: ['callback', 'monitor_kwargs'], about: 'grapevine.train takes callback=, and numbers in info become metrics' },
]

/** All conversions for an algorithm. The algorithm's own conversions come first, and so take precedence over the common conversions. */
export function conversionsOf(algorithm: string): Conversions {
  const { conversions = [], sb3: { critic } = { critic: 'vf' } } = algorithmNamed(algorithm)
  const about = `it takes a list of units such as [64, 64]${critic === undefined ? '' : `, or dict(pi=[...], ${critic}=[...])`}`
  return [...conversions, { names: ['net_arch'], about, convert: (value) => layersOf(value, critic) }, ...COMMON_CONVERSIONS]
}
