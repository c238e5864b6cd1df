/** Paths as people type them, on the command line and in a settings file. */
import { existsSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { homeFolder } from '../platform/node/data-folder.ts'
import type { PathKind } from '../util/shell/command.ts'

/** Matches the help placeholders that stand for a path, and the flags that also accept a path although their placeholder says otherwise. */
export const TAKES_PATH = /[<[|](file|folder|module|path)\b|^--(env|check|partner) /

/** Expands a leading `~`, unless a path with that literal name exists. */
export function meantPath(typed: string, platform: string): string {
  // Drop a trailing quote, which no Windows file name can contain. cmd and PowerShell 5.1 produce it from the final backslash that
  // completion adds to "a folder\".
  const text = platform === 'win32' ? typed.replace(/^([^"]+)"$/, '$1') : typed
  const [, prefix = '', path = ''] = /^(graph:)?(.*)$/s.exec(text)!
  const isInHome = (platform === 'win32' ? /^~([/\\]|$)/ : /^~(\/|$)/).test(path)
  return isInHome && !existsSync(path) ? prefix + homeFolder() + path.slice(1) : text
}

/** The absolute form of a path in a printed command. A value of the kind `file` that names no file stays as it is. */
export function absolutePath(typed: string, kind: PathKind): string {
  return kind === 'path' || (existsSync(typed) && statSync(typed).isFile()) ? resolve(typed) : typed
}
