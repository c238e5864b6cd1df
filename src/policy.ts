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
import { layout } from './engines/layout/layout.ts'
import { usersPolicy } from './policies/forms/own-policy.ts'
import type { FormsChoice, Policy, PolicyOf } from './policies/forms/types.ts'
import { sealIn } from './store/formats/seal.ts'
import { decodePolicy, requireDigest } from './store/policy-file.ts'
import { GrapevineError, messageOf } from './util/errors.ts'

export type { ActOptions, FormsChoice, Policy, PolicyOf } from './policies/forms/types.ts'
export type { ActionOf, ObservationOf } from './policies/forms/value-types.ts'
export type { ActionStage, ObservationStage, PolicyFacts } from './ports/policy.ts'
export { GrapevineError } from './util/errors.ts'

type Source = string | URL | Uint8Array | ArrayBuffer

/**
 * Loads an exported policy from a path (Node only), a URL or bytes. Throws `bad_policy` if it is not a policy or is damaged, `bad_network`
 * if its network cannot run here, and `policy_unreachable` if it cannot be read.
 */
export function loadPolicy<Env = unknown>(source: Source, choice?: FormsChoice): Promise<PolicyOf<Env>>
/** This signature lets `loadPolicy` be passed as a callback, as in `paths.map(loadPolicy)`. */
export function loadPolicy(source: Source): Promise<Policy>
export async function loadPolicy(source: Source, choice?: FormsChoice): Promise<Policy> {
  const bytes = await bytesOf(source)
  const seal = sealIn(bytes)
  // Skip the checksum if `crypto.subtle` is missing, as it is on pages served over plain HTTP.
  if (seal !== null && globalThis.crypto?.subtle !== undefined) {
    const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', seal.of))
    requireDigest(seal.sha256, Array.from(digest, (byte) => byte.toString(16).padStart(2, '0')).join(''))
  }
  return usersPolicy(
    decodePolicy(bytes, (network) => layout(network).slices),
    choice,
  )
}

async function bytesOf(source: Source): Promise<Uint8Array> {
  if (source instanceof Uint8Array) return source
  if (source instanceof ArrayBuffer) return new Uint8Array(source)
  if (typeof source !== 'string' && !(source instanceof URL)) {
    throw new GrapevineError(
      'policy_unreachable',
      'local',
      `A policy is a path, a URL or bytes, not ${source === null ? 'null' : typeof source}.`,
    )
  }
  // Looked up at run time, so that browser bundles do not need this module.
  const files = globalThis.process?.getBuiltinModule?.('node:fs/promises')
  const isWeb = /^https?:/.test(String(source))
  try {
    if (files !== undefined && !isWeb) return new Uint8Array(await files.readFile(/^file:/.test(String(source)) ? new URL(source) : source))
    const response = await fetch(source)
    if (!response.ok) throw new Error(`the server answered ${response.status}`)
    return new Uint8Array(await response.arrayBuffer())
  } catch (error) {
    // fetch's own message is generic, and its `cause` says what went wrong.
    const reason = messageOf(error instanceof Error ? (error.cause ?? error) : error)
    throw new GrapevineError('policy_unreachable', 'local', `The policy ${source} cannot be read: ${reason}.`, { reason })
  }
}
