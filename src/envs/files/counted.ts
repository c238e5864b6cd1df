/** What never counts among an environment's files, although it lies below its folder: installed packages, caches and Grapevine's data folders. */

import { readdirSync, realpathSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { INCLUDED_FILES_MAX } from './limits.ts'

const SKIPPED_FOLDERS = ['__pycache__', 'node_modules', 'site-packages', 'dist-packages', '.git', '.cache']

/** Where the environment's folder is the root of the file system, as in some containers. */
const SYSTEM_FOLDERS = ['dev', 'etc', 'lib', 'proc', 'sys', 'usr']

/** Entries that show a virtual environment, a conda environment, a target of pip, and a data folder. */
const MARKER = /^(pyvenv\.cfg|conda-meta|.+\.dist-info|identity\.key)$/

/** What file managers leave in folders. */
const LITTER = ['.DS_Store', 'Thumbs.db']

/** Decides for the folders of one listing, and looks at each once. */
export class SkippedFolders {
  readonly #known = new Map<string, boolean>()

  /** Whether the file `name`, with forward slashes from `folder`, lies in a folder that does not count. */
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

  /** The file `path`, or all files that count below the folder `path`. Throws `usage` where they are too many. */
  filesAt(path: string): string[] {
    if (!statSync(path).isDirectory()) return [path]
    const files: string[] = []
    const folders = [path]
    // Links may form a cycle.
    const seen = new Set([realpathSync(path)])
    for (const folder of folders) {
      for (const entry of readdirSync(folder).sort()) {
        const inner = join(folder, entry)
        const found = statSync(inner, { throwIfNoEntry: false })
        if (found?.isFile() && !LITTER.includes(entry)) files.push(inner)
        if (!found?.isDirectory() || this.#skips(inner) || seen.has(realpathSync(inner))) continue
        seen.add(realpathSync(inner))
        folders.push(inner)
      }
      if (files.length <= INCLUDED_FILES_MAX) continue
      const message = `${path} holds more than ${INCLUDED_FILES_MAX} files, too many to compare between peers; name a smaller folder with ${flag('include')}.`
      throw new GrapevineError('usage', 'local', message, { path })
    }
    return files
  }

  #skips(folder: string): boolean {
    const skips = this.#known.get(folder) ?? isSkipped(folder)
    this.#known.set(folder, skips)
    return skips
  }
}

function isSkipped(folder: string): boolean {
  const [name, parent] = [basename(folder), dirname(folder)]
  if (SKIPPED_FOLDERS.includes(name)) return true
  // Libraries keep their settings and caches there.
  if (parent === homedir() && name.startsWith('.')) return true
  if (parent === dirname(parent) && SYSTEM_FOLDERS.includes(name)) return true
  try {
    return readdirSync(folder).some((entry) => MARKER.test(entry))
  } catch {
    // A folder that cannot be listed may still hold a file that can be read.
    return false
  }
}
