/** Tells from two looks at a file whether it was emptied in between. A file that is appended to, or updated in place, was not. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'

/** A file that has shrunk below this share of its size was emptied. A status file that is rewritten varies less. */
const KEPT_SHARE = 0.75

/** A text that has grown by this factor, and has lost its earlier words, was emptied and written again. */
const GROWTH = 1.5

/** The bytes that are remembered of a file. They end at KEPT_SHARE of its size. */
const MARK_BYTES = 32

export interface Look {
  readonly size: number
  readonly mtimeMs: number
  readonly mark: Buffer
  /** The bytes that are now where the mark of the look before was. */
  readonly atEarlierMark: Buffer
}

/** Null if the file cannot be read. */
export function lookAt(path: string, before: Look | null): Look | null {
  try {
    const file = openSync(path, 'r')
    const markOf = (size: number): Buffer => {
      const end = Math.ceil(KEPT_SHARE * size)
      const bytes = Buffer.alloc(Math.min(MARK_BYTES, end))
      return bytes.subarray(0, readSync(file, bytes, 0, bytes.length, end - bytes.length))
    }
    try {
      const { size, mtimeMs } = fstatSync(file)
      return { size, mtimeMs, mark: markOf(size), atEarlierMark: markOf(before?.size ?? 0) }
    } finally {
      closeSync(file)
    }
  } catch {
    return null
  }
}

export function wasEmptied(before: Look, now: Look): boolean {
  if (now.size < KEPT_SHARE * before.size) return true
  if (before.mark.includes(0) || now.atEarlierMark.equals(before.mark)) return false
  // A writer that keeps its place in an emptied file leaves a hole of zeros before that place.
  return now.atEarlierMark.every((byte) => byte === 0) || now.size > GROWTH * before.size
}

/** Whether a text was written again at the same length. That is all that emptying shows in a log that has no steps yet. */
export function wasRewritten(before: Look, now: Look): boolean {
  return now.mtimeMs !== before.mtimeMs && now.size <= before.size && !before.mark.includes(0)
}
