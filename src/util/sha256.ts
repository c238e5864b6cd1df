/** SHA-256 of bytes and of float32 vectors. The functions are synchronous, so callers hash anything over 1 MiB off the main thread. */
import { createHash, scryptSync } from 'node:crypto'
import { LITTLE_ENDIAN } from './bytes.ts'
import { SLOW_DIGEST } from './slow-digest.ts'

/** Length of a digest in bytes. */
export const SHA256_BYTES = 32

export function sha256(bytes: Uint8Array): Uint8Array {
  // Copy into a plain Uint8Array. A Buffer would be unequal to one in deep comparisons, and may share pooled memory.
  return new Uint8Array(createHash('sha256').update(bytes).digest())
}

/** The digest of the concatenated `pieces`. */
export function sha256Hex(...pieces: readonly Uint8Array[]): string {
  return pieces.reduce((hash, piece) => hash.update(piece), createHash('sha256')).digest('hex')
}

/** The scrypt digest of `text`, in hex. It is slow on purpose, so that trying many texts against a digest is expensive. */
export function slowDigestHex(text: string, salt: string): string {
  return scryptSync(text, salt, SLOW_DIGEST.dkLen, SLOW_DIGEST).toString('hex')
}

/**
 * The SHA-256 of the vectors' little-endian float32 bytes, concatenated, which is the same on every machine. Little-endian machines make no
 * copy.
 */
export function parameterDigest(...vectors: readonly Float32Array[]): Uint8Array {
  const hash = createHash('sha256')
  for (const values of vectors) {
    const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength)
    hash.update(LITTLE_ENDIAN ? bytes : Buffer.from(bytes).swap32())
  }
  return new Uint8Array(hash.digest())
}
