/** What a data folder notes about a file that both training and further instances write, and the copies of such a file. */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { COPIES_FOLDER } from '../../envs/role.ts'

/** The daemon notes a file that a new instance empties. A Python worker notes a file that it would also write. */
const NOTES = { daemon: 'emptied-file', worker: 'shared-file' }

type Author = keyof typeof NOTES

export function noteIn(folder: string, by: Author = 'daemon'): string {
  return resolve(folder, NOTES[by])
}

export function notedFile(folder: string, by: Author = 'daemon'): string | null {
  return statSync(noteIn(folder, by), { throwIfNoEntry: false })?.size ? readFileSync(noteIn(folder, by), 'utf8') : null
}

export function noteFile(folder: string, path: string): void {
  try {
    writeFileSync(noteIn(folder), path)
  } catch {
    // A full or lost data folder is reported with the checkpoints.
  }
}

/** Copies the file at `path` into the data folder `folder`. Returns the copy's path, or null if there is nothing to copy. */
export function copyFirst(path: string, folder: string): string | null {
  if (!statSync(path, { throwIfNoEntry: false })?.size) return null
  const copies = resolve(folder, COPIES_FOLDER)
  mkdirSync(copies, { recursive: true })
  const copy = join(
    mkdtempSync(
      join(
        copies,
        `${new Date()
          .toISOString()
          .replace(/[-:]|\..*/g, '')
          .replace('T', '-')}-`,
      ),
    ),
    basename(path),
  )
  copyFileSync(path, copy)
  return copy
}
