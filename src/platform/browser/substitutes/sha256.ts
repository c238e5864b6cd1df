/** SHA-256 where there is no `node:crypto`: `crypto.subtle` answers later, and is missing on pages that came over plain http. */
import { sha256 as digestOf } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'

export const SHA256_BYTES = 32

export function sha256(bytes: Uint8Array): Uint8Array {
  return digestOf(bytes)
}

export function sha256Hex(bytes: Uint8Array): string {
  return bytesToHex(digestOf(bytes))
}

/** Browsers run on little-endian machines alone. */
export function parameterDigest(...vectors: readonly Float32Array[]): Uint8Array {
  const hash = digestOf.create()
  for (const { buffer, byteOffset, byteLength } of vectors) hash.update(new Uint8Array(buffer, byteOffset, byteLength))
  return hash.digest()
}
