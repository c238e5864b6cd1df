/**
 * Chooses the folder into which Python backs up a file before the environment overwrites that file during a check or an evaluation
 * (grapevine_bridge/records).
 */
import { resolve } from 'node:path'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import type { InstanceUse } from '../../ports/files.ts'
import { COPIES_FOLDER } from '../identity/role.ts'

const SHARED = 'grapevine: folder for copies'

/**
 * Makes Python keep its backups in `dataFolder`, for this thread and the threads that it starts later. Without this call, Python keeps the
 * backups below the home folder.
 */
export function keepCopiesIn(dataFolder: string): void {
  setEnvironmentData(SHARED, resolve(dataFolder, COPIES_FOLDER))
}

export function withCopiesFolder(use: InstanceUse): InstanceUse {
  const copies = use.copies ?? (getEnvironmentData(SHARED) as string | undefined)
  return copies === undefined ? use : { ...use, copies: resolve(copies) }
}
