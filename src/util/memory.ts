/** Allocates arrays that can be passed to helper threads. Large ones are in shared memory, so that a message passes them without a copy. */

/** An operation on an array larger than this many bytes runs in a helper thread. Hashing 1 MiB with SHA-256 takes about a millisecond. */
export const LARGE_BYTES = 1_048_576

export function allocateFloats(count: number): Float32Array {
  return new Float32Array(allocateBuffer(4 * count))
}

/** Allocates zeroed shared memory, whatever the size. */
export function allocateShared(bytes: number): ArrayBufferLike {
  return new SharedArrayBuffer(bytes)
}

/** Copies `values`, into shared memory if the array is large. */
export function copyFloats(values: Float32Array): Float32Array {
  const copy = allocateFloats(values.length)
  copy.set(values)
  return copy
}

/**
 * A faster `into.set(bytes, at)`. V8 copies into shared memory byte by byte unless both sides have the same alignment, whereas `fill` with
 * a full-length pattern is one `memcpy`.
 */
export function setBytes(into: Uint8Array, bytes: Uint8Array, at: number): void {
  Buffer.from(into.buffer, into.byteOffset, into.length).fill(bytes, at, at + bytes.length)
}

function allocateBuffer(bytes: number): ArrayBufferLike {
  return bytes > LARGE_BYTES ? makeShared(bytes) : new ArrayBuffer(bytes)
}

// A pool of reusable buffers. New shared memory costs a page fault for every 4 KiB, and freeing it takes a full garbage collection. After
// such a collection, V8 may discard compiled code that refers to object shapes which no longer have instances.

/**
 * The sizes of large pooled buffers are rounded up to a multiple of this, so that a parameter vector and the slightly longer message that
 * carries it can use the same buffers.
 */
const REUSED_MULTIPLE_BYTES = 65_536

/**
 * The most large buffers that the pool keeps. Averaging with one other peer uses five: a copy of our parameters, the messages sent and
 * received, the difference, and our parameters after the previous averaging step.
 */
const MOST_SPARE = 5

/** The most small buffers that the pool keeps. The simulator runs both sides of an exchange in one thread, and so needs twice as many. */
const MOST_SPARE_SMALL = 2 * MOST_SPARE

/** The spare buffers, oldest first. Small buffers have their own list, so that they never evict a large one. */
const spareShared: ArrayBufferLike[] = []
const spareSmall: ArrayBufferLike[] = []
const reusable = new WeakSet<ArrayBufferLike>()

/**
 * Returns an array [count] with arbitrary contents, from the pool if it has a buffer of this size. `beside` is the size in bytes of the
 * largest array in the operation that will write to it. If that operation is large enough for a helper thread, even a small result must be
 * in shared memory, or the caller would never see it.
 */
export function reuseFloats(count: number, beside = 0): Float32Array {
  return new Float32Array(reuseBuffer(4 * count, beside), 0, count)
}

/** Like `reuseFloats`, for `length` bytes. */
export function reuseBytes(length: number, beside = 0): Uint8Array {
  return new Uint8Array(reuseBuffer(length, beside), 0, length)
}

/** Returns an array from `reuseFloats` or `reuseBytes` to the pool. It must not be used afterwards. Any other array is ignored. */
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

/** The bytes of shared memory that this thread has allocated since the last call. */
export function takeMadeBytes(): number {
  const made = madeBytes
  madeBytes = 0
  return made
}
