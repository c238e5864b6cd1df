/** Whether this machine is little-endian, like the wire formats. */
export const LITTLE_ENDIAN = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i])
}

/** A copy of the parts, one after the other. */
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
