/** Reads files that a user names, and pipes, without reading more than a limit: one that is too large is refused by its size, before it is read. */
import { type FileHandle, open } from 'node:fs/promises'
import type { TensorFile } from '../../ports/tensors.ts'
import { declaredBytes, decodeMetadata } from '../../store/formats/safetensors.ts'
import { MAX_CHECKPOINT_BYTES } from '../../store/limits.ts'
import { byteSize } from '../../util/byte-size.ts'
import { GrapevineError } from '../../util/errors.ts'

/** What a pipe is asked for at a time, in bytes: a few times what one holds. */
const CHUNK_BYTES = 262_144

/** The whole file. Throws an Error whose message follows "Cannot read ...: ". */
export async function readBounded(path: string, maxBytes: number): Promise<Uint8Array> {
  return withFile(path, async (file, size) => {
    if (size > maxBytes) throw new Error(tooLarge(size, maxBytes))
    const bytes = await readOn(file, size, new Uint8Array(0), maxBytes + 1)
    if (bytes.length > maxBytes) throw new Error(tooLarge(null, maxBytes))
    return bytes
  })
}

/**
 * A safetensors file: as much as its header declares and one byte more, which is enough for its decoder to say what is wrong with a file of another
 * kind. Throws `bad_checkpoint` where it is too large.
 */
export async function readTensorFile(path: string): Promise<Uint8Array> {
  const requireFits = (size: number): void => {
    if (size <= MAX_CHECKPOINT_BYTES) return
    const message = `${path} is too large for a checkpoint or an exported policy: ${tooLarge(size, MAX_CHECKPOINT_BYTES)}; check that it is the right file.`
    throw new GrapevineError('bad_checkpoint', 'local', message, { path, bytes: size, limit: MAX_CHECKPOINT_BYTES })
  }
  return withFile(path, async (file, size) => {
    requireFits(size)
    let bytes: Uint8Array = new Uint8Array(0)
    // The length of the header, the header, and the tensors.
    for (let wanted = declaredBytes(bytes); wanted >= bytes.length; wanted = declaredBytes(bytes)) {
      bytes = await readOn(file, size, bytes, Math.min(wanted, MAX_CHECKPOINT_BYTES) + 1)
      requireFits(bytes.length)
      if (bytes.length <= wanted) break
    }
    return bytes
  })
}

/** The metadata of a safetensors file, without reading its tensors. Throws `bad_tensors`, also where the file is cut short. */
export async function readTensorMetadata(path: string): Promise<TensorFile['metadata']> {
  return withFile(path, async (file, size) => {
    const empty = new Uint8Array(0)
    const length = await readOn(file, size, empty, declaredBytes(empty))
    return decodeMetadata(await readOn(file, size, length, declaredBytes(length)), size)
  })
}

/** Follows "Cannot read ...: ". `size` null: of a pipe, which has none. */
export function tooLarge(size: number | null, maxBytes: number): string {
  const limit = `the limit of ${byteSize(maxBytes)} (${maxBytes} bytes)`
  return size === null ? `it is larger than ${limit}` : `it has ${byteSize(size)} (${size} bytes), over ${limit}`
}

/** `size` is 0 for a pipe. */
async function withFile<T>(path: string, read: (file: FileHandle, size: number) => Promise<T>): Promise<T> {
  const file = await open(path, 'r')
  try {
    return await read(file, (await file.stat()).size)
  } finally {
    await file.close()
  }
}

/** `begun` and what follows it in the file, up to `most` bytes in all. */
async function readOn(file: FileHandle, size: number, begun: Uint8Array, most: number): Promise<Uint8Array> {
  let bytes = begun
  let length = begun.length
  while (length < most) {
    if (length === bytes.length) {
      const larger = new Uint8Array(Math.min(most, length <= size ? size + 1 : Math.max(2 * length, CHUNK_BYTES)))
      larger.set(bytes)
      bytes = larger
    }
    // A pipe has no positions, and gives what is there.
    const { bytesRead } = await file.read(bytes, length, Math.min(bytes.length - length, MAX_CHECKPOINT_BYTES), null)
    if (bytesRead === 0) break
    length += bytesRead
  }
  return bytes.subarray(0, length)
}
