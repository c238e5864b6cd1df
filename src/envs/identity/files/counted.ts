/**
 * Peers compare the files of a custom environment, to be sure that they train on the same task. This file decides which folders are left
 * out of that comparison, even below the environment's folder: installed packages, caches and Grapevine's data folders.
 */

import { readdirSync, realpathSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { flag } from '../../../util/advice.ts'
import { usageError } from '../../../util/errors.ts'
import { INCLUDED_FILES_MAX } from './limits.ts'

const SKIPPED_FOLDERS = ['__pycache__', 'node_modules', 'site-packages', 'dist-packages', '.git', '.cache']

/** Top-level folders to skip when the environment's folder is the root of the file system, as in some containers. */
const SYSTEM_FOLDERS = ['dev', 'etc', 'lib', 'proc', 'sys', 'usr']

/** Entries that mark their folder as a virtual environment, a conda environment, a pip target or a Grapevine data folder. */
const MARKER = /^(pyvenv\.cfg|conda-meta|.+\.dist-info|identity\.key)$/

/** Files that file managers create in folders. */
const FILE_MANAGER_FILES = ['.DS_Store', 'Thumbs.db']

interface Search {
  readonly depth?: number | undefined
  readonly wanted?: (path: string) => boolean
}

/** Decides which folders to skip during one listing, and caches the answer for each folder. */
export class SkippedFolders {
  readonly #known = new Map<string, boolean>()

  /** Whether the file `name` lies in a skipped folder. `name` is relative to `folder` and uses forward slashes. */
  hide(folder: string, name: string): boolean {
    let path = folder
    return name
      .split('/')
      .slice(0, -1)
      .some((part) => {
        path = resolve(path, part)
        return part !== '..' && this.#skips(path)
      })
  }

  /** Returns `path` if it is a file, otherwise all files below it that are not skipped. Throws `usage` if there are too many. */
  filesAt(path: string): string[] {
    if (!statSync(path).isDirectory()) return [path]
    const files = this.filesWithin(path, INCLUDED_FILES_MAX)
    if (files !== null) return files
    const message = `${path} holds more than ${INCLUDED_FILES_MAX} files, too many to compare between peers; name a smaller folder with ${flag('include')}.`
    throw usageError(message, { path })
  }

  /**
   * The `wanted` files below the folder `path` that are not skipped, or null if there are more than `most`. With a `depth` of 1, subfolders
   * are left out.
   */
  filesWithin(path: string, most: number, { depth = Number.POSITIVE_INFINITY, wanted }: Search = {}): string[] | null {
    const files: string[] = []
    const folders = [{ folder: path, level: 1 }]
    // Symbolic links may form a cycle.
    const seen = new Set([realpathSync(path)])
    for (const { folder, level } of folders) {
      for (const entry of readdirSync(folder).sort()) {
        const inner = join(folder, entry)
        const found = statSync(inner, { throwIfNoEntry: false })
        if (found?.isFile() && !FILE_MANAGER_FILES.includes(entry) && wanted?.(inner) !== false) files.push(inner)
        if (files.length > most) return null
        if (!found?.isDirectory() || level >= depth || this.#skips(inner) || seen.has(realpathSync(inner))) continue
        seen.add(realpathSync(inner))
        folders.push({ folder: inner, level: level + 1 })
      }
    }
    return files
  }

  #skips(folder: string): boolean {
    const skips = this.#known.get(folder) ?? isSkipped(folder)
    this.#known.set(folder, skips)
    return skips
  }
}

export function isSkipped(folder: string): boolean {
  const [name, parent] = [basename(folder), dirname(folder)]
  if (SKIPPED_FOLDERS.includes(name)) return true
  // Libraries keep their settings and caches in hidden folders of the home directory.
  if (parent === homedir() && name.startsWith('.')) return true
  if (parent === dirname(parent) && SYSTEM_FOLDERS.includes(name)) return true
  try {
    return readdirSync(folder).some((entry) => MARKER.test(entry))
  } catch {
    // A folder that cannot be listed may still hold a readable file, so the folder is not skipped.
    return false
  }
}
