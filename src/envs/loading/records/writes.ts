/** Tells which files a call of `node:fs` is about to change. What native code and other programs write is not seen. */
import fs from 'node:fs'
import { basename, dirname, isAbsolute, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { beforeCalls, pathOf, type Trap } from '../opened.ts'
import { isGrapevines } from '../sources.ts'

/** Locks, scratch files, caches and SQLite's journals shrink by design. `Monitor` and `RecordVideo` record only in training. */
export const NO_LOG = /^\/(proc|sys|dev(?!\/shm))\/|[/\\]\.cache[/\\]|(\.(lock|lck|pid|tmp|swp|pyc|mp4)|-(wal|shm|journal)|monitor\.csv)$/

export interface Write {
  /** Whether the file loses what it holds. */
  readonly empties: boolean
  /** The new size of a file that is replaced or removed, and null if the file is added to or stays open. */
  readonly wholeBytes: number | null
  /** What a replaced file will hold, if the call says so. */
  readonly content?: string | NodeJS.ArrayBufferView
}

type Writes = readonly (readonly [file: unknown, write: Write])[]

const removed = (file: unknown): Writes => filesAt(file).map((path) => [path, { empties: true, wholeBytes: 0 }])
const replaced = (from: unknown, file: unknown): Writes => [[file, { empties: true, wholeBytes: statOf(pathOf(from) ?? '')?.size ?? 0 }]]

function opened(file: unknown, flags: unknown, content?: unknown): Writes {
  const { O_TRUNC, O_APPEND, O_EXCL } = fs.constants
  const has = (bit: number, letter: string) => (typeof flags === 'number' ? (flags & bit) !== 0 : String(flags).includes(letter))
  // A file that must be new is a lock or has a name of its own.
  if (has(O_EXCL, 'x')) return [[file, { empties: false, wholeBytes: 0 }]]
  if (!(has(O_TRUNC, 'w') || has(O_APPEND, 'a'))) return []
  const empties = has(O_TRUNC, 'w')
  if (!empties || !(typeof content === 'string' || ArrayBuffer.isView(content))) return [[file, { empties, wholeBytes: null }]]
  return [[file, { empties, wholeBytes: Buffer.byteLength(content as string), content: content as string }]]
}

const CALLS: Readonly<Record<string, (...args: unknown[]) => Writes>> = {
  open: (file, flags) => opened(file, typeof flags === 'function' ? 'r' : flags),
  createWriteStream: (file, options) => opened(file, Object(options).flags ?? 'w'),
  writeFile: (file, content, options) => opened(file, Object(options).flag ?? 'w', content),
  appendFile: (file, content, options) => opened(file, Object(options).flag ?? 'a', content),
  truncate: removed,
  unlink: removed,
  rm: removed,
  rename: (from, file) => [...replaced(from, file), ...removed(from)],
  copyFile: replaced,
}

/** Calls `listener` with the real path of each file before this thread changes it. If the listener throws, the call does not happen. */
export function beforeWrites(listener: (path: string, write: Write, trap: Trap) => void): void {
  for (const [name, writesOf] of Object.entries(CALLS))
    beforeCalls(name, (args, trap) => {
      for (const [file, write] of writesOf(...args)) {
        const path = pathOf(file)
        if (path !== null && !NO_LOG.test(path)) listener(realPathOf(path), write, trap)
      }
    })
}

/** Whether the code that has entered `trap` is not Grapevine's. */
export function isEnvironmentsCall(trap: Trap): boolean {
  const [{ prepareStackTrace, stackTraceLimit }, trace] = [Error, { stack: [] as NodeJS.CallSite[] }]
  Object.assign(Error, { stackTraceLimit: 5, prepareStackTrace: (_: Error, sites: NodeJS.CallSite[]) => sites })
  Error.captureStackTrace(trace, trap)
  const files = trace.stack.map((site) => site.getFileName() ?? '')
  Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  const caller = files.map((file) => (file.startsWith('file:') ? fileURLToPath(file) : file)).find(isAbsolute)
  // Without a caller, Node has made the call, such as the `open` of a stream, whose creation was reported before.
  return caller !== undefined && !isGrapevines(caller)
}

/** Null if `path` is not a file. */
export function statOf(path: string): fs.Stats | null {
  try {
    const found = fs.statSync(path, { throwIfNoEntry: false })
    return found?.isFile() ? found : null
  } catch {
    return null
  }
}

/** The file itself, or the files below a folder. Removing a link leaves its target as it was. */
function filesAt(file: unknown): string[] {
  try {
    const path = pathOf(file) ?? ''
    const found = fs.lstatSync(path)
    return found.isDirectory() ? fs.readdirSync(path).flatMap((name) => filesAt(join(path, name))) : found.isFile() ? [path] : []
  } catch {
    return []
  }
}

/** An environment may write in every step, and resolving links takes longer than such a write. */
const realPaths = new Map<string, string>()

function realPathOf(path: string): string {
  if (realPaths.size > 1_000) realPaths.clear()
  try {
    if (!realPaths.has(path))
      realPaths.set(path, fs.existsSync(path) ? fs.realpathSync(path) : join(fs.realpathSync(dirname(path)), basename(path)))
  } catch {
    // The file's folder does not exist yet.
  }
  return realPaths.get(path) ?? path
}
