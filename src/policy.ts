/**
 * The small loader for trained policies, for Node and browsers. It does not need the rest of Grapevine.
 *
 *     import { loadPolicy } from 'grapevine-rl/policy'
 *     const policy = await loadPolicy('policy.safetensors')      // what `grapevine export` wrote: a path, a URL or its bytes
 *     policy.reset()                                             // at the start of each episode
 *     const action = policy.act(observation, { deterministic: true })
 *
 * Pass observations and masks as the environment returns them. The policy flattens, normalises and stacks them as in training, and returns
 * the action as the environment's `step` takes it. `loadPolicy<Env>` gives both the types of that environment. A meta-learning policy, which
 * was trained with `trialEpisodes` to adapt over several episodes, also takes `{ reward, episodeStart }`.
 *
 * A flat observation gets a flat action: an index from 0, or a new Float32Array with the discrete values first. The observation of a box may
 * be flat itself, so pass `{ forms: 'own' }` to `loadPolicy` to always get the environment's forms. That is the default for a file that the
 * policy of `train` saved.
 *
 * Errors are GrapevineErrors. Loading throws `bad_policy`, `bad_network`, `policy_unreachable` or `usage`, and `act` throws `shape`,
 * `observation`, `action_mask`, `seed` or `reward`.
 */
import { usersPolicy } from './policies/forms/own-policy.ts'
import type { FormsChoice, Policy, PolicyOf } from './policies/forms/types.ts'
import { needsKernels } from './policies/large-pass.ts'
import { readPolicy, type Source } from './read-policy.ts'

export type { ActOptions, FormsChoice, Policy, PolicyOf } from './policies/forms/types.ts'
export type { ActionOf, ObservationOf } from './policies/forms/value-types.ts'
export type { ActionStage, ObservationStage, PolicyFacts } from './ports/policy.ts'
export { GrapevineError } from './util/errors.ts'

/**
 * Loads an exported policy from a path (Node only), a URL or bytes. Throws `bad_policy` if it is not a policy or is damaged, `bad_network`
 * if its network cannot run here, and `policy_unreachable` if it cannot be read.
 */
export function loadPolicy<Env = unknown>(source: Source, choice?: FormsChoice): Promise<PolicyOf<Env>>
/** This signature lets `loadPolicy` be passed as a callback, as in `paths.map(loadPolicy)`. */
export function loadPolicy(source: Source): Promise<Policy>
export async function loadPolicy(source: Source, choice?: FormsChoice): Promise<Policy> {
  const file = await readPolicy(source)
  // Where the kernels cannot be loaded or run, the policy acts in plain TypeScript.
  const pass = needsKernels(file) ? import('./policy-kernels.ts').then(({ kernelPass }) => kernelPass(file)) : undefined
  return usersPolicy(file, choice, await pass?.catch(() => undefined))
}
