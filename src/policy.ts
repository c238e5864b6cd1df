/**
 * The small loader for trained policies, for Node and browsers. It does not need the rest of Grapevine.
 *
 *     import { loadPolicy } from 'grapevine-rl/policy'
 *     const policy = await loadPolicy('policy.safetensors')      // what `grapevine export` wrote: a path, a URL or its bytes
 *     policy.reset()                                             // at the start of each episode
 *     const action = policy.act(observation, { deterministic: true })
 *
 * Pass observations as the environment returns them (Float32Array, row-major); the policy normalises and stacks them as in training. A
 * discrete action is a number, and a continuous action is a new Float32Array. A composite action is also a Float32Array, with its discrete
 * values first. With `act(observation, { actionMask })`, masked actions are never chosen. A meta-learning policy, which was trained with
 * `trialEpisodes` to adapt over several episodes, also takes `{ reward, episodeStart }`.
 *
 * Errors are GrapevineErrors. Loading throws `bad_policy`, `bad_network` or `policy_unreachable`, and `act` throws `shape`, `observation`,
 * `seed` or `reward`.
 */
import { layout } from './engines/layout/layout.ts'
import { type Policy, policyOf } from './policies/trained-policy.ts'
import { sealIn } from './store/formats/seal.ts'
import { decodePolicy, requireDigest } from './store/policy-file.ts'
import { GrapevineError, messageOf } from './util/errors.ts'

export type { Observation } from './policies/sequences.ts'
export type { ActOptions, Policy } from './policies/trained-policy.ts'
export type { ActionStage, ObservationStage, PolicyFacts } from './ports/policy.ts'
export { GrapevineError } from './util/errors.ts'

/**
 * Loads an exported policy from a path (Node only), a URL or bytes. Throws `bad_policy` if it is not a policy or is damaged, `bad_network`
 * if its network cannot run here, and `policy_unreachable` if it cannot be read.
 */
export async function loadPolicy(source: string | URL | Uint8Array | ArrayBuffer): Promise<Policy> {
  const bytes = await bytesOf(source)
  const seal = sealIn(bytes)
  // Skip the checksum if `crypto.subtle` is missing, as it is on pages served over plain HTTP.
  if (seal !== null && globalThis.crypto?.subtle !== undefined) {
    const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', seal.of))
    requireDigest(seal.sha256, Array.from(digest, (byte) => byte.toString(16).padStart(2, '0')).join(''))
  }
  return policyOf(decodePolicy(bytes, (network) => layout(network).slices))
}

async function bytesOf(source: string | URL | Uint8Array | ArrayBuffer): Promise<Uint8Array> {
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
