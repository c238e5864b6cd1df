/**
 * Browser substitute for SHA-256 without `node:crypto`. `crypto.subtle` is not used because it is asynchronous, and missing on pages served
 * over plain HTTP.
 */
import { scrypt } from '@noble/hashes/scrypt.js'
import { sha256 as digestOf } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import { SLOW_DIGEST } from '../../../util/slow-digest.ts'

export const SHA256_BYTES = 32

export function sha256(bytes: Uint8Array): Uint8Array {
  return digestOf(bytes)
}

export function sha256Hex(...pieces: readonly Uint8Array[]): string {
  return bytesToHex(pieces.reduce((hash, piece) => hash.update(piece), digestOf.create()).digest())
}

export function slowDigestHex(text: string, salt: string): string {
  return bytesToHex(scrypt(text, salt, SLOW_DIGEST))
}

/** Hashes the vectors' bytes as they are in memory, which assumes a little-endian machine, as browsers do. */
export function parameterDigest(...vectors: readonly Float32Array[]): Uint8Array {
  const hash = digestOf.create()
  for (const { buffer, byteOffset, byteLength } of vectors) hash.update(new Uint8Array(buffer, byteOffset, byteLength))
  return hash.digest()
}
