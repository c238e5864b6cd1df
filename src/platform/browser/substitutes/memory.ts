/** Arrays of one thread: a tab has no helper threads to share them with. */

/** No pass over an array leaves the thread. */
export const LARGE_BYTES = Number.POSITIVE_INFINITY

export function allocateFloats(count: number): Float32Array {
  return new Float32Array(count)
}

/** Pages that came over plain http have no shared memory. */
export function allocateShared(bytes: number): ArrayBufferLike {
  return new ArrayBuffer(bytes)
}

export function copyFloats(values: Float32Array): Float32Array {
  return values.slice()
}

export function setBytes(into: Uint8Array, bytes: Uint8Array, at: number): void {
  into.set(bytes, at)
}

export function reuseFloats(count: number): Float32Array {
  return new Float32Array(count)
}

export function reuseBytes(length: number): Uint8Array {
  return new Uint8Array(length)
}

export function giveBack(_array: Float32Array | Uint8Array): void {}
