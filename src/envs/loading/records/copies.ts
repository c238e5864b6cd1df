/** Keeps copies of files that an environment is about to empty. A copy is never applied or deleted. */
import { copyFileSync, mkdirSync, mkdtempSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { release } from './claims.ts'

/** Copies the file at `path` into a new folder below `copies`. Returns the copy's path, or null if there is nothing to copy. */
export function copyFirst(path: string, copies: string): string | null {
  if (!statSync(path, { throwIfNoEntry: false })?.size) return null
  mkdirSync(copies, { recursive: true })
  const time = new Date().toISOString().replace(/[-:]|\..*/g, '')
  const copy = join(mkdtempSync(join(copies, `${time.replace('T', '-')}-`)), basename(path))
  copyFileSync(path, copy)
  release(path)
  return copy
}
