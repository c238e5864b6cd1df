/** Reads user-named files and pipes up to a size limit. A regular file that is too large is refused before any of it is read. */
import { type FileHandle, open } from 'node:fs/promises'
import type { TensorFile } from '../../ports/tensors.ts'
import { declaredBytes, decodeMetadata } from '../../store/formats/safetensors.ts'
import { MAX_CHECKPOINT_BYTES } from '../../store/limits.ts'
import { byteSize } from '../../util/byte-size.ts'
import { GrapevineError } from '../../util/errors.ts'

/** When a pipe has more to read, the buffer grows to at least this many bytes, which is a few times a pipe's capacity. */
const CHUNK_BYTES = 262_144

/** Reads the whole file. Throws an Error whose message is meant to follow "Cannot read ...: ". */
export async function readBounded(path: string, maxBytes: number): Promise<Uint8Array> {
  return withFile(path, async (file, size) => {
    if (size > maxBytes) throw new Error(tooLarge(size, maxBytes))
    const bytes = await readOn(file, size, new Uint8Array(0), maxBytes + 1)
    if (bytes.length > maxBytes) throw new Error(tooLarge(null, maxBytes))
    return bytes
  })
}

/**
 * Reads a safetensors file, but only as much as its header declares plus one byte. That is enough for the decoder to explain what is wrong
 * with a file of another format. Throws `bad_checkpoint` if the file is too large.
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
    // Three passes read the header's length, then the header, then the tensors.
    for (let wanted = declaredBytes(bytes); wanted >= bytes.length; wanted = declaredBytes(bytes)) {
      bytes = await readOn(file, size, bytes, Math.min(wanted, MAX_CHECKPOINT_BYTES) + 1)
      requireFits(bytes.length)
      if (bytes.length <= wanted) break
    }
    return bytes
  })
}

/** Reads the metadata of a safetensors file without its tensors. Throws `bad_tensors` if the file is invalid or truncated. */
export async function readTensorMetadata(path: string): Promise<TensorFile['metadata']> {
  return withFile(path, async (file, size) => {
    const empty = new Uint8Array(0)
    const length = await readOn(file, size, empty, declaredBytes(empty))
    return decodeMetadata(await readOn(file, size, length, declaredBytes(length)), size)
  })
}

/** The text to follow "Cannot read ...: " for a file over the limit. `size` is null for a pipe. */
export function tooLarge(size: number | null, maxBytes: number): string {
  const limit = `the limit of ${byteSize(maxBytes)} (${maxBytes} bytes)`
  return size === null ? `it is larger than ${limit}` : `it has ${byteSize(size)} (${size} bytes), over ${limit}`
}

/** Opens the file for `read`, and closes it afterwards. The size of a pipe is 0. */
async function withFile<T>(path: string, read: (file: FileHandle, size: number) => Promise<T>): Promise<T> {
  const file = await open(path, 'r')
  try {
    return await read(file, (await file.stat()).size)
  } finally {
    await file.close()
  }
}

/** Continues reading after the bytes in `begun`. Returns them together with the new bytes, at most `most` in all. */
async function readOn(file: FileHandle, size: number, begun: Uint8Array, most: number): Promise<Uint8Array> {
  let bytes = begun
  let length = begun.length
  while (length < most) {
    if (length === bytes.length) {
      const larger = new Uint8Array(Math.min(most, length <= size ? size + 1 : Math.max(2 * length, CHUNK_BYTES)))
      larger.set(bytes)
      bytes = larger
    }
    // Read from the current position, because a pipe cannot seek. A read may return fewer bytes than requested.
    const { bytesRead } = await file.read(bytes, length, Math.min(bytes.length - length, MAX_CHECKPOINT_BYTES), null)
    if (bytesRead === 0) break
    length += bytesRead
  }
  return bytes.subarray(0, length)
}
