/** Browser substitute for array allocation (util/memory.ts). The arrays are not shared, because a tab has no helper threads. */

/** No array counts as large, so no work on arrays is moved to another thread. */
export const LARGE_BYTES = Number.POSITIVE_INFINITY

export function allocateFloats(count: number): Float32Array {
  return new Float32Array(count)
}

/** Returns an ordinary buffer, because pages served over plain HTTP have no SharedArrayBuffer. */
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
