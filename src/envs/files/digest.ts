/**
 * File digests that are the same on every system. Text is hashed with LF line endings and without a byte-order mark; binary data is hashed
 * unchanged.
 */

import { createHash } from 'node:crypto'
import { closeSync, existsSync, openSync, readFileSync, readSync } from 'node:fs'
import { DIGEST_CHUNK_BYTES, DIGEST_DIGITS } from './limits.ts'
import type { PickleDigests, PickleOrigin } from './used.ts'

/** UTF-8's byte-order mark, read as Latin-1: in that encoding every byte is one character, whatever the text's own encoding is. */
const BOM = '\xef\xbb\xbf'

/**
 * Matches the first line of the file in which Python's `grapevine.train` stores a pickled environment. A pickle's bytes differ between
 * processes, so this line states a stable digest of the contents.
 */
const STATED = /^# grapevine-digest: ([0-9a-f]{64})\r?\n/

/**
 * Matches the first three lines of a pickled environment's file since version 0.3.0. The two groups capture the current digest and
 * `released`, the digest as version 0.2.0 computed it.
 */
const HEADER = /^# grapevine-digest: ([0-9a-f]{64})\s+# contents: \w+\s+# released: ([0-9a-f]{64})/

/** The bytes that are read as the header. They have room for the names of hundreds of arguments. */
const HEADER_BYTES = 16_384

/** Matches the fourth line of a pickled environment's file since version 0.10.0. */
const ORIGIN = /^# grapevine-digest: (?:.*\r?\n){3}# origin: (\{.*\})\r?\n/

/** The digests in the header of a file written by `grapevine.train`. Null for any other file, or a missing one. Read errors are thrown. */
export function pickleDigests(path: string): PickleDigests | null {
  const [, current, released] = HEADER.exec(headerOf(path)) ?? []
  return current && released ? { current: current.slice(0, DIGEST_DIGITS), released: released.slice(0, DIGEST_DIGITS) } : null
}

/** Like `pickleDigests`, for the origin that the header states. Empty if it states none. */
export function pickleOrigin(path: string): PickleOrigin {
  return JSON.parse(ORIGIN.exec(headerOf(path))?.[1] ?? '{}')
}

function headerOf(path: string): string {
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

/**
 * Earlier releases hashed a source file's raw bytes. Those bytes depend on the system on which the run was created, so this returns the
 * SHA-256 in hex of each possible form: the file as it is, with LF, with CRLF, and the last two with a byte-order mark. Empty if the file
 * is missing.
 */
export function earlierDigests(path: string): readonly string[] {
  if (!existsSync(path)) return []
  const raw = readFileSync(path, 'latin1')
  const lf = (raw.startsWith(BOM) ? raw.slice(BOM.length) : raw).replaceAll('\r\n', '\n')
  const crlf = lf.replaceAll('\n', '\r\n')
  return [raw, lf, crlf, BOM + lf, BOM + crlf].map((text) => createHash('sha256').update(text, 'latin1').digest('hex'))
}
