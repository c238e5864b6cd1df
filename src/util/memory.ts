/**
 * Arrays that helper threads may be given: large ones lie in shared memory, which a message hands over without a copy.
 */

/** Bytes above which a pass over an array leaves the main thread: 1 MiB takes SHA-256 about a millisecond. */
export const LARGE_BYTES = 1_048_576

export function allocateFloats(count: number): Float32Array {
  return new Float32Array(allocateBuffer(4 * count))
}

/** Zeros, whatever their number, in shared memory where there is any. */
export function allocateShared(bytes: number): ArrayBufferLike {
  return new SharedArrayBuffer(bytes)
}

/** A copy. */
export function copyFloats(values: Float32Array): Float32Array {
  const copy = allocateFloats(values.length)
  copy.set(values)
  return copy
}

/**
 * `into.set(bytes, at)`. V8 copies into shared memory byte by byte unless both sides are aligned alike; `fill` with a pattern of the full length
 * is one `memcpy`.
 */
export function setBytes(into: Uint8Array, bytes: Uint8Array, at: number): void {
  Buffer.from(into.buffer, into.byteOffset, into.length).fill(bytes, at, at + bytes.length)
}

function allocateBuffer(bytes: number): ArrayBufferLike {
  return bytes > LARGE_BYTES ? makeShared(bytes) : new ArrayBuffer(bytes)
}

// Memory that is used again. New shared memory costs a page fault for every 4 KiB. Freeing it takes a collection of the whole heap, after which V8
// may drop compiled code (code that mentions shapes of which no object is left).

/** Sizes are multiples of this, so that a vector and the frame that carries it fit into the same. */
const REUSED_MULTIPLE_BYTES = 65_536

/** What one exchange has at a time: a snapshot, two frames, a difference, and where the last mix left the replica. */
const MOST_SPARE = 5

/** The simulator has both sides of an exchange in one thread. */
const MOST_SPARE_SMALL = 2 * MOST_SPARE

/** Given back, the longest ago first. Small buffers have their own list, so that they never push out a large one. */
const spareShared: ArrayBufferLike[] = []
const spareSmall: ArrayBufferLike[] = []
const reusable = new WeakSet<ArrayBufferLike>()

/**
 * [count], of any content. It takes memory that was given back, where there is some of this size. `beside`: bytes of the largest array of the pass
 * that writes into it. What a pass in a helper thread writes must lie in shared memory, however small it is; otherwise it would stay in that thread.
 */
export function reuseFloats(count: number, beside = 0): Float32Array {
  return new Float32Array(reuseBuffer(4 * count, beside), 0, count)
}

/** [length], of any content; `beside` as for `reuseFloats`. */
export function reuseBytes(length: number, beside = 0): Uint8Array {
  return new Uint8Array(reuseBuffer(length, beside), 0, length)
}

/** Takes back an array of `reuseFloats` or `reuseBytes` that will not be read or written again. Any other array is left alone. */
export function giveBack({ buffer }: Float32Array | Uint8Array): void {
  const spare = buffer instanceof ArrayBuffer ? spareSmall : spareShared
  if (!reusable.has(buffer) || spare.includes(buffer)) return
  spare.push(buffer)
  if (spare.length > (spare === spareSmall ? MOST_SPARE_SMALL : MOST_SPARE)) spare.shift()
}

function reuseBuffer(bytes: number, beside: number): ArrayBufferLike {
  const isSmall = Math.max(bytes, beside) <= LARGE_BYTES
  const spare = isSmall ? spareSmall : spareShared
  const length = isSmall ? bytes : REUSED_MULTIPLE_BYTES * Math.ceil(bytes / REUSED_MULTIPLE_BYTES)
  const at = spare.findLastIndex(({ byteLength }) => byteLength === length)
  if (at >= 0) return spare.splice(at, 1)[0]!
  const buffer = isSmall ? new ArrayBuffer(length) : makeShared(length)
  reusable.add(buffer)
  return buffer
}

let madeBytes = 0

function makeShared(bytes: number): SharedArrayBuffer {
  madeBytes += bytes
  return new SharedArrayBuffer(bytes)
}

/** Bytes of shared memory that this thread has made since it was last asked. */
export function takeMadeBytes(): number {
  const made = madeBytes
  madeBytes = 0
  return made
}
