/**
 * Records which files this thread reads and imports. It patches functions of `node:fs` permanently, so use it only in a dedicated thread.
 */
import fs from 'node:fs'
import nodeModule from 'node:module'
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'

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

/** The functions to patch. Each is patched in its callback, synchronous and promise forms. */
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

/**
 * Starts recording. The returned function lists the files that have been read since, except those that were also written or have changed.
 */
export function watchOpened(): () => string[] {
  const read = new Map<string, string | null>()
  const written = new Set<string>()
  const note = (file: unknown, isWritten: boolean) => {
    const path = pathOf(file)
    if (path === null) return
    if (isWritten) written.add(path)
    else if (!read.has(path)) read.set(path, stateOf(path))
  }
  for (const [name, use] of Object.entries(USES)) {
    for (const [owner, key] of [
      [fs, name],
      [fs, `${name}Sync`],
      [fs.promises, name],
    ] as const) {
      const original: unknown = Reflect.get(owner, key)
      if (typeof original !== 'function') continue
      const apply = (target: typeof original, self: unknown, args: unknown[]) => {
        note(...use(...args))
        return Reflect.apply(target, self, args)
      }
      Reflect.set(owner, key, new Proxy(original, { apply }))
    }
  }
  nodeModule.syncBuiltinESMExports()
  nodeModule.registerHooks?.({
    resolve(specifier, context, nextResolve) {
      const found = nextResolve(specifier, context)
      if (found.url.startsWith('file:')) note(new URL(found.url), false)
      return found
    },
  })
  return () => [...read].filter(([path, state]) => state !== null && !written.has(path) && state === stateOf(path)).map(([path]) => path)
}

/** The absolute path of a file argument, or null for a descriptor or a handle. */
function pathOf(file: unknown): string | null {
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
