/** Whether this machine is little-endian, like the wire formats. */
export const LITTLE_ENDIAN = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1

/**
 * A copy of the parts, one after the other, in a buffer of its own. On Node, `concat` of uint8arrays returns a slice of a pool instead, so
 * a message to another thread would carry the pool's other bytes, which may be secrets.
 */
export function joined(parts: Uint8Array | readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  if (parts instanceof Uint8Array) return parts.slice()
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0))
  let at = 0
  for (const part of parts) {
    whole.set(part, at)
    at += part.length
  }
  return whole
}
