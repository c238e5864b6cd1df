/**
 * Records which files this thread reads and imports, and which folders it lists. It patches functions of `node:fs` permanently, so use it only in a dedicated thread.
 */
import fs from 'node:fs'
import nodeModule from 'node:module'
import { dirname, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { UsedFiles } from '../contract/used-files.ts'

/** Given the arguments of an `fs` call, returns the file that it opens and whether it writes to that file. */
type Use = (...args: unknown[]) => readonly [file: unknown, writes: boolean]

const reads: Use = (file) => [file, false]
const writes: Use = (file) => [file, true]
const writesSecond: Use = (_, file) => [file, true]
const opens: Use = (file, flags) => {
  const { O_WRONLY, O_APPEND, O_TRUNC } = fs.constants
  return [
    file,
    typeof flags === 'number' ? (flags & (O_WRONLY | O_APPEND | O_TRUNC)) !== 0 : typeof flags === 'string' && /[wa]/.test(flags),
  ]
}

/** The functions that open a file. */
const USES: Readonly<Record<string, Use>> = {
  open: opens,
  readFile: reads,
  createReadStream: reads,
  openAsBlob: reads,
  writeFile: writes,
  appendFile: writes,
  createWriteStream: writes,
  rename: writesSecond,
  copyFile: writesSecond,
}

/** The functions that list a folder. `glob` calls `readdir` out of sight, so the fixed beginning of its pattern counts as the folder. */
const LISTINGS: Readonly<Record<string, (...args: unknown[]) => readonly unknown[]>> = {
  readdir: (folder) => [folder],
  opendir: (folder) => [folder],
  glob: (patterns, options) =>
    [patterns].flat().map((pattern) => resolve(pathOf(Object(options).cwd) ?? '', dirname(String(pattern).replace(/[*?[{(].*/s, '_')))),
}

/**
 * Starts recording. The returned function gives the files that have been read since, except those that were also written or have changed,
 * and the folders that have been listed, except those that were written in.
 */
export function watchOpened(): () => Required<Pick<UsedFiles, 'opened' | 'listed' | 'watchedAtMs'>> {
  const watchedAtMs = Date.now()
  const listed = new Set<string>()
  const read = new Map<string, string | null>()
  const written = new Set<string>()
  const note = (file: unknown, isWritten: boolean) => {
    const path = pathOf(file)
    if (path === null) return
    if (isWritten) written.add(path)
    else if (!read.has(path)) read.set(path, stateOf(path))
  }
  for (const [name, use] of Object.entries(USES)) beforeCalls(name, (args) => note(...use(...args)))
  for (const [name, folders] of Object.entries(LISTINGS))
    beforeCalls(name, (args) => {
      for (const path of folders(...args).flatMap((folder) => pathOf(folder) ?? [])) listed.add(path)
    })
  nodeModule.registerHooks?.({
    resolve(specifier, context, nextResolve) {
      const found = nextResolve(specifier, context)
      if (found.url.startsWith('file:')) note(new URL(found.url), false)
      return found
    },
  })
  // The working folder always stays, because an environment may keep its data there beside its log.
  const isUnwritten = (folder: string) => folder === process.cwd() || ![...written].some((path) => path.startsWith(folder + sep))
  return () => ({
    opened: [...read].filter(([path, state]) => state !== null && !written.has(path) && state === stateOf(path)).map(([path]) => path),
    listed: [...listed].filter(isUnwritten),
    watchedAtMs,
  })
}

/** `trap` is the function that the caller of `node:fs` has entered. */
type Listener = (args: unknown[], trap: Trap) => void
export type Trap = (...args: never[]) => unknown

/** True during a watched call. The calls that `node:fs` and the listeners make meanwhile are not reported. */
let isInside = false
const listeners = new Map<string, Listener[]>()

/** Calls `listener` before each call of the `fs` function `name`, in its callback, synchronous and promise forms. */
export function beforeCalls(name: string, listener: Listener): void {
  if (listeners.get(name)?.push(listener)) return
  listeners.set(name, [listener])
  for (const [owner, key] of [
    [fs, name],
    [fs, `${name}Sync`],
    [fs.promises, name],
  ] as const) {
    const original: unknown = Reflect.get(owner, key)
    if (typeof original !== 'function') continue
    const apply = (target: typeof original, self: unknown, args: unknown[]): unknown => {
      if (isInside) return Reflect.apply(target, self, args)
      isInside = true
      try {
        for (const one of listeners.get(name)!) one(args, apply)
        return Reflect.apply(target, self, args)
      } finally {
        isInside = false
      }
    }
    Reflect.set(owner, key, new Proxy(original, { apply }))
  }
  nodeModule.syncBuiltinESMExports()
}

/** The absolute path of a file argument, or null for a descriptor or a handle. */
export function pathOf(file: unknown): string | null {
  if (file instanceof URL) return file.protocol === 'file:' ? fileURLToPath(file) : null
  return typeof file === 'string' || Buffer.isBuffer(file) ? resolve(String(file)) : null
}

/** The file's size and modification time, or null if `path` is not a file. */
function stateOf(path: string): string | null {
  try {
    const found = fs.statSync(path)
    return found.isFile() ? `${found.size} ${found.mtimeMs}` : null
  } catch {
    return null
  }
}
