/**
 * Checks the nesting and lengths of CBOR bytes before they are decoded, without recursion and without building any values. CBOR decoders
 * are recursive, so a few thousand bytes of nested arrays would overflow the stack.
 */

/**
 * Returns null if `bytes` is one CBOR item with definite lengths, no tags and at most `maxDepth` levels. Otherwise it describes the
 * problem.
 */
export function faultOfCbor(bytes: Uint8Array, maxDepth: number): string | null {
  /** Items still to come in each open array or map, outermost first. */
  const open: number[] = []
  let offset = 0
  do {
    const head = bytes[offset]
    if (head === undefined) return 'ends too early'
    // CBOR's major types: 2 and 3 are strings, 4 is an array, 5 a map, and 6 a tag.
    const major = head >> 5
    const size = argumentBytes(head & 31)
    if (size === null) return 'uses an indefinite or reserved length'
    if (offset + 1 + size > bytes.length) return 'ends too early'
    const value = argument(bytes, offset, size)
    offset += 1 + size
    if (open.length > 0) open[open.length - 1]!--
    if (major === 2 || major === 3) {
      if (value > bytes.length - offset) return 'ends too early'
      offset += value
    } else if (major === 4 || major === 5) {
      const items = major === 5 ? 2 * value : value
      // Every item takes a byte at least.
      if (items > bytes.length - offset) return 'ends too early'
      if (open.length + 1 > maxDepth) return `is nested deeper than ${maxDepth} levels`
      open.push(items)
    } else if (major === 6) {
      return 'uses a tag'
    }
    while (open.length > 0 && open[open.length - 1] === 0) open.pop()
  } while (open.length > 0)
  return offset === bytes.length ? null : 'has bytes after its end'
}

/** Bytes of the argument that follows a head with these low five bits; null when the length is indefinite or reserved. */
function argumentBytes(info: number): number | null {
  if (info < 24) return 0
  return info < 28 ? 1 << (info - 24) : null
}

/**
 * The big-endian argument of the CBOR head at `offset`. It is exact up to 2^53; a larger one is rounded, but still exceeds any valid
 * length.
 */
function argument(bytes: Uint8Array, offset: number, size: number): number {
  if (size === 0) return bytes[offset]! & 31
  let value = 0
  for (let i = 1; i <= size; i++) value = value * 256 + bytes[offset + i]!
  return value
}
