/**
 * Renames and removes files that another program may have open. Windows refuses both while a file is open, including on its network shares
 * and on drives mounted in WSL. Virus scanners and the indexer briefly open every new file. Both functions retry for BUSY_FILE_MS, and then
 * throw the system's error.
 */
import { rename, rm } from 'node:fs/promises'
import { systemClock } from '../../../util/system-clock.ts'
import { BUSY_FILE_MS, BUSY_FILE_POLL_MS } from '../limits.ts'

const BUSY = ['EPERM', 'EACCES', 'EBUSY']

export function move(from: string, to: string): Promise<void> {
  return patiently(() => rename(from, to))
}

/** Removes a file or folder. A missing path is not an error. */
export function remove(path: string, { recursive = false } = {}): Promise<void> {
  return patiently(() => rm(path, { force: true, recursive }))
}

/** Whether the error may come from another program that has the file open. */
export function mayBeOpen(error: unknown): boolean {
  const { code, syscall } = Object(error) as NodeJS.ErrnoException
  return code === 'EBUSY' || (process.platform === 'win32' && code === 'EPERM' && (syscall === 'rename' || syscall === 'unlink'))
}

async function patiently(work: () => Promise<void>): Promise<void> {
  for (let waitedMs = 0; ; waitedMs += BUSY_FILE_POLL_MS) {
    try {
      return await work()
    } catch (error) {
      if (waitedMs >= BUSY_FILE_MS || !BUSY.includes(String((error as NodeJS.ErrnoException).code))) throw error
    }
    await systemClock.sleep(BUSY_FILE_POLL_MS)
  }
}
