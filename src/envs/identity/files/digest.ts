/**
 * File digests that are the same on every system. Text is hashed with LF line endings and without a byte-order mark; binary data is hashed
 * unchanged.
 */

import { createHash } from 'node:crypto'
import { closeSync, existsSync, openSync, readSync } from 'node:fs'
import type { PickleOrigin } from '../../contract/used-files.ts'
import { DIGEST_CHUNK_BYTES } from './limits.ts'

/** UTF-8's byte-order mark, read as Latin-1: in that encoding every byte is one character, whatever the text's own encoding is. */
export const BOM = '\xef\xbb\xbf'

/**
 * Matches the first line of the file in which Python's `grapevine.train` stores a pickled environment. A pickle's bytes differ between
 * processes, so this line states a stable digest of the contents.
 */
const STATED = /^# grapevine-digest: ([0-9a-f]{64})\r?\n/

/** The bytes that are read as the header. They have room for the names of hundreds of arguments. */
const HEADER_BYTES = 16_384

/** Matches the fourth line of a pickled environment's file. */
const ORIGIN = /^# grapevine-digest: (?:.*\r?\n){3}# origin: (\{.*\})\r?\n/

/** The origin in the header of a file written by `grapevine.train`. Empty for any other file, or a missing one. Read errors are thrown. */
export function pickleOrigin(path: string): PickleOrigin {
  return JSON.parse(ORIGIN.exec(headerOf(path))?.[1] ?? '{}')
}

export function headerOf(path: string): string {
  if (!existsSync(path)) return ''
  const buffer = Buffer.alloc(HEADER_BYTES)
  const file = openSync(path, 'r')
  try {
    return buffer.toString('latin1', 0, readSync(file, buffer))
  } finally {
    closeSync(file)
  }
}

/** A file's SHA-256 in hex, or the digest that its first line states. Read errors are thrown. */
export function fileDigest(path: string): string {
  const hash = createHash('sha256')
  const buffer = Buffer.allocUnsafe(DIGEST_CHUNK_BYTES)
  const file = openSync(path, 'r')
  try {
    const next = () => buffer.subarray(0, readSync(file, buffer))
    let chunk = next()
    const stated = STATED.exec(chunk.toString('latin1', 0, chunk.indexOf('\n') + 1))?.[1]
    if (stated !== undefined) return stated
    const isText = !chunk.includes(0)
    if (isText && chunk.toString('latin1', 0, BOM.length) === BOM) chunk = chunk.subarray(BOM.length)
    // A CR at the end of a chunk may belong to an LF in the next chunk, so the CR is held back.
    let held = ''
    for (; chunk.length > 0; chunk = next()) {
      if (!isText) {
        hash.update(chunk)
        continue
      }
      const text = (held + chunk.toString('latin1')).replaceAll('\r\n', '\n')
      held = text.endsWith('\r') ? '\r' : ''
      hash.update(text.slice(0, text.length - held.length), 'latin1')
    }
    return hash.update(held).digest('hex')
  } finally {
    closeSync(file)
  }
}
