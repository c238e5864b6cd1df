/** What all threads of the process know about the files that JavaScript environments write. */
import { fileWords } from '../../host/life/threads.ts'

/** Training has replaced the whole file once, has done so repeatedly, or adds to the file. The last writer did not train. */
const WRITTEN = 1
const REWRITTEN = 2
const LOG = 4
const FURTHER = 8

/** A file that training rewrites is a log once it has twice its first size and this many bytes more. A status file varies less. */
const STATUS_SLACK_BYTES = 64

/** Notes a write of training. `wholeBytes` is the new size of a file that is replaced or removed, and null for one that is added to. */
export function claim(path: string, wholeBytes: number | null): void {
  const entry = entryOf(path, true)
  if (entry === null) return
  const before = Atomics.and(entry, 1, wholeBytes === 0 ? ~(FURTHER | LOG) : ~FURTHER)
  if (wholeBytes === 0 || (wholeBytes !== null && entry[2] === 0)) entry[2] = wholeBytes
  Atomics.or(entry, 1, wholeBytes === null ? LOG : before & WRITTEN ? REWRITTEN : WRITTEN)
}

/** Notes that the file holds nothing of training that would need a copy, until training writes to it again. */
export function release(path: string): void {
  const entry = entryOf(path, true)
  if (entry !== null) Atomics.or(entry, 1, FURTHER)
}

export function isReleased(path: string): boolean {
  return ((entryOf(path, false)?.[1] ?? 0) & FURTHER) !== 0
}

/** How training uses the file, which now has `size` bytes. Null if training was not seen to write it. */
export function claimOn(path: string, size: number): 'log' | 'written once' | 'status' | null {
  const [, flags = 0, firstBytes = 0] = entryOf(path, false) ?? []
  if ((flags & ~FURTHER) === 0) return null
  if (flags & LOG || size > 2 * firstBytes + STATUS_SLACK_BYTES) return 'log'
  return flags & REWRITTEN ? 'status' : 'written once'
}

/** The file's three shared words: a hash of its path, its flags and its first size. Null for an unknown file, or if all words are taken. */
function entryOf(path: string, adds: boolean): Int32Array | null {
  let hash = 0x811c9dc5
  for (let i = 0; i < path.length; i++) hash = Math.imul(hash ^ path.charCodeAt(i), 0x01000193)
  hash |= 1
  for (let at = 0; at + 3 <= fileWords.length; at += 3) {
    const found = fileWords[at] || (adds ? Atomics.compareExchange(fileWords, at, 0, hash) || hash : 0)
    if (found === hash) return fileWords.subarray(at, at + 3)
    if (found === 0) break
  }
  return null
}
