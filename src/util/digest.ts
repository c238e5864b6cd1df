/** A fast 32-bit hash that detects accidental differences between arrays. It is not cryptographic. [FNV-1a over words] */
export function digestOf(...arrays: readonly (Float32Array | Float64Array)[]): number {
  let digest = 0x811c9dc5 | 0
  for (const { buffer, byteOffset, byteLength } of arrays) {
    const words = new Int32Array(buffer, byteOffset, byteLength / 4)
    for (let i = 0; i < words.length; i++) digest = Math.imul(digest ^ words[i]! ^ (digest >>> 15), 0x01000193)
  }
  return digest >>> 0
}
