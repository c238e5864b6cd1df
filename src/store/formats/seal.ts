/**
 * Locates the checksum of a "sealed" safetensors file. Its metadata begins with the SHA-256 of the whole file, computed with zero digits in
 * place of the checksum. The caller computes the hash, because browsers and Node do that differently.
 */
const PREFIX = '{"__metadata__":{"sha256":"'
export const SEAL_DIGITS = 64
/** The checksum's offset in the file: after the 8-byte header length and PREFIX. */
export const SEAL_AT = 8 + PREFIX.length

/** The file's checksum in hex, and the pieces to hash in order to verify it. Null if the file has no checksum. */
export function sealIn(bytes: Uint8Array): { readonly sha256: string; readonly of: readonly Uint8Array[] } | null {
  const text = new TextDecoder('latin1').decode(bytes.subarray(8, SEAL_AT + SEAL_DIGITS))
  if (!text.startsWith(PREFIX)) return null
  const of = [bytes.subarray(0, SEAL_AT), new Uint8Array(SEAL_DIGITS).fill(0x30), bytes.subarray(SEAL_AT + SEAL_DIGITS)]
  return { sha256: text.slice(PREFIX.length), of }
}
