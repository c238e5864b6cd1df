/** What a data folder notes about a file that both training and further instances write. */
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'

/** The daemon notes a file that a new instance empties. An evaluation's thread or process notes a file that it would also write. */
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
