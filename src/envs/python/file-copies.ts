/** Chooses the folder into which Python copies a file before a check or an evaluation empties it (grapevine_bridge/records). */
import { resolve } from 'node:path'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import type { InstanceUse } from '../../ports/files.ts'
import { COPIES_FOLDER } from '../role.ts'

const SHARED = 'grapevine: folder for copies'

/** Applies to this thread, and to the threads that it starts later. Without a data folder, Python copies into the home folder. */
export function keepCopiesIn(dataFolder: string): void {
  setEnvironmentData(SHARED, resolve(dataFolder, COPIES_FOLDER))
}

export function withCopiesFolder(use: InstanceUse): InstanceUse {
  const copies = use.copies ?? (getEnvironmentData(SHARED) as string | undefined)
  return copies === undefined ? use : { ...use, copies: resolve(copies) }
}
