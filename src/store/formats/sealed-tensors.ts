/**
 * Safetensors files with a checksum ("sealed", see seal.ts), so that damage can be detected. Any safetensors reader can still read them.
 */

import type { StateArray } from '../../ports/replica.ts'
import type { TensorFile } from '../../ports/tensors.ts'
import { joined } from '../../util/bytes.ts'
import { GrapevineError } from '../../util/errors.ts'
import { sha256Hex } from '../../util/sha256.ts'
import { decodeSafetensors, safetensorsPieces } from './safetensors.ts'
import { SEAL_AT, SEAL_DIGITS, sealIn } from './seal.ts'

export function sealTensors(file: TensorFile): Uint8Array {
  return joined(sealPieces(file))
}

/** The bytes of `sealTensors` in pieces that share the tensors' memory, for a file that may be too large to copy. */
export function sealPieces({ tensors, metadata }: TensorFile): Uint8Array[] {
  const views = safetensorsPieces({ tensors, metadata: { sha256: '0'.repeat(SEAL_DIGITS), ...metadata } })
  // Another thread could change shared memory between the checksum and the write.
  const pieces = views.map((view) => (view.buffer instanceof ArrayBuffer ? view : view.slice()))
  pieces[0]!.set(new TextEncoder().encode(sha256Hex(...pieces)), SEAL_AT)
  return pieces
}

/** Wraps each array as a one-dimensional tensor. */
export function vectors(arrays: Readonly<Record<string, StateArray>>): TensorFile['tensors'] {
  return Object.fromEntries(Object.entries(arrays).map(([name, data]) => [name, { shape: [data.length], data }]))
}

/** Verifies and decodes a file. Throws `bad_tensors` if it is damaged or has no checksum. */
export function openSealed(bytes: Uint8Array): TensorFile {
  const seal = sealIn(bytes)
  if (seal === null) throw bad('it has no checksum')
  if (sha256Hex(...seal.of) !== seal.sha256) throw bad('its checksum does not match its bytes')
  const { tensors, metadata } = decodeSafetensors(bytes)
  const { sha256: _, ...rest } = metadata
  return { tensors, metadata: rest }
}

function bad(problem: string): GrapevineError {
  return new GrapevineError('bad_tensors', 'local', `This file cannot be trusted: ${problem}.`, { problem })
}
