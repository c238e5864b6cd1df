/** Reads an exported policy from a path, a URL or bytes, in Node and in browsers. */

import { layout } from './engines/layout/layout.ts'
import type { PolicyFile } from './ports/policy.ts'
import { sealIn } from './store/formats/seal.ts'
import { decodePolicy, requireDigest } from './store/policy-file.ts'
import { joined } from './util/bytes.ts'
import { GrapevineError, messageOf } from './util/errors.ts'

export type Source = string | URL | Uint8Array | ArrayBuffer

/** Throws `bad_policy`, `bad_network` and `policy_unreachable`. */
export async function readPolicy(source: Source): Promise<PolicyFile> {
  const bytes = await bytesOf(source)
  const seal = sealIn(bytes)
  // Skip the checksum if `crypto.subtle` is missing, as it is on pages served over plain HTTP.
  if (seal !== null && globalThis.crypto?.subtle !== undefined) {
    const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', joined(seal.of)))
    requireDigest(seal.sha256, Array.from(digest, (byte) => byte.toString(16).padStart(2, '0')).join(''))
  }
  return decodePolicy(bytes, (network) => layout(network).slices)
}

async function bytesOf(source: Source): Promise<Uint8Array> {
  // A Buffer is a Uint8Array whose `slice` does not copy.
  if (source instanceof Uint8Array) return new Uint8Array(source.buffer, source.byteOffset, source.byteLength)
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
