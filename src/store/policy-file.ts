/**
 * A trained policy as a safetensors file. It has one tensor for each named slice of the network, and JSON metadata with everything else
 * needed to act. Reading works in Node and in a browser, and throws `bad_policy` if the file is not a valid policy, or
 * `later_format` if a later Grapevine wrote it.
 */
import type { NetworkSpec, Slice } from '../ports/model.ts'
import type { PolicyFacts, PolicyFile } from '../ports/policy.ts'
import type { TensorFile } from '../ports/tensors.ts'
import { GrapevineError } from '../util/errors.ts'
import { decodeSafetensors } from './formats/safetensors.ts'
import { laterFormatText, versionIn } from './formats/version.ts'
import { malformedField } from './policy-check.ts'
import { upgradePolicy } from './upgrade-policy.ts'

const KIND = 'grapevine policy'
const FORMAT = `${KIND} 1`

/**
 * The prefix of the tensor names of `PolicyFile.critics`, SAC's Q-networks. It differs from the prefix `critics/` that they have during
 * training, so that no run loads these tensors as initial weights.
 */
export const CRITICS_PREFIX = 'soft-q/'

/** The policy's tensors and metadata, ready for `sealTensors`. `slices` is the layout of its parameter vector. */
export function policyTensors({ facts, parameters, critics }: PolicyFile, slices: readonly Slice[]): TensorFile {
  return {
    tensors: { ...tensorsOf(parameters, slices, ''), ...(critics && tensorsOf(critics.parameters, critics.slices, CRITICS_PREFIX)) },
    metadata: { format: FORMAT, policy: JSON.stringify(facts), ...(critics && { critics: JSON.stringify(critics.network) }) },
  }
}

function tensorsOf(parameters: Float32Array, slices: readonly Slice[], prefix: string): TensorFile['tensors'] {
  return Object.fromEntries(
    slices.map(({ name, shape, offset, length }) => [prefix + name, { shape, data: parameters.slice(offset, offset + length) }]),
  )
}

/** Whether the file declares itself a policy, of any format version. */
export function isPolicy({ metadata }: TensorFile): boolean {
  return versionIn(metadata.format, KIND) !== null
}

/** Throws `bad_policy` unless the checksum stored in a file (`carried`) equals the checksum computed from its bytes (`actual`). */
export function requireDigest(carried: string, actual: string): void {
  if (carried !== actual)
    throw badPolicy('its checksum does not match its bytes, so it is damaged (or was changed: then take sha256 out of its metadata)')
}

/** Decodes a policy file. `slicesOf` computes a network's layout, which the file's tensors must match. */
export function decodePolicy(bytes: Uint8Array, slicesOf: (network: NetworkSpec) => readonly Slice[]): PolicyFile {
  const file = opened(bytes)
  if (!isPolicy(file)) throw badPolicy(`it is "${file.metadata.format ?? 'of another program'}" where "${FORMAT}" is read`)
  if (file.metadata.format !== FORMAT)
    throw new GrapevineError('later_format', 'local', laterFormatText('The policy', file.metadata.format!))
  const facts = upgradePolicy(checked(parsed(file.metadata.policy ?? '')))
  const parameters = parametersIn(file, slicesIn(facts.network, slicesOf), '')
  if (file.metadata.critics === undefined) return { facts, parameters }
  const network = parsed(file.metadata.critics) as NetworkSpec
  const slices = slicesIn(network, slicesOf)
  return { facts, parameters, critics: { network, slices, parameters: parametersIn(file, slices, CRITICS_PREFIX) } }
}

function parametersIn({ tensors }: TensorFile, slices: readonly Slice[], prefix: string): Float32Array {
  const parameters = new Float32Array(slices.reduce((sum, { length }) => sum + length, 0))
  for (const { name, shape, offset } of slices) {
    const tensor = tensors[prefix + name]
    if (!(tensor?.data instanceof Float32Array) || String(tensor.shape) !== String(shape))
      throw badPolicy(`its tensor "${prefix}${name}" is missing or has another shape`)
    parameters.set(tensor.data, offset)
  }
  return parameters
}

function opened(bytes: Uint8Array): TensorFile {
  try {
    return decodeSafetensors(bytes)
  } catch (error) {
    throw badPolicy(error instanceof GrapevineError ? String(error.data.problem) : String(error))
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw badPolicy('its description of the policy is no JSON')
  }
}

function checked(facts: unknown): PolicyFacts {
  const malformed = malformedField(facts)
  if (malformed !== null) throw badPolicy(`its description of the policy has a malformed ${malformed}`)
  return facts as PolicyFacts
}

/** Throws `bad_network` for an impossible network, and `bad_policy` if the value is not a network description at all. */
function slicesIn(network: NetworkSpec, slicesOf: (network: NetworkSpec) => readonly Slice[]): readonly Slice[] {
  try {
    return slicesOf(network)
  } catch (error) {
    throw error instanceof GrapevineError ? error : badPolicy('its description of the policy has a malformed network')
  }
}

export function badPolicy(problem: string): GrapevineError {
  return new GrapevineError('bad_policy', 'local', `This is no policy that can be loaded: ${problem}.`, { problem })
}
