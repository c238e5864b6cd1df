/**
 * Creates a new file and syncs it to disk. A secret is readable only by its owner, through mode 0600. Windows ignores modes, so there a
 * secret must be inside the user's profile or gets its own access control list. System errors, including EEXIST, are thrown as they are.
 */

import { execFile } from 'node:child_process'
import { type FileHandle, open, rm, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join, resolve, sep } from 'node:path'
import { promisify } from 'node:util'
import type { FileBytes } from '../../../ports/storage.ts'
import { SYSTEM_PROGRAM_MS } from '../limits.ts'
import { systemProgram } from './windows.ts'

/**
 * The error codes of file systems that do not support fsync (some network and shared ones). They are ignored, because nothing more can be
 * done.
 */
const NO_SYNC = ['EINVAL', 'ENOTSUP', 'ENOSYS']

/**
 * Writes the file, which must not exist yet. For a secret, `isPrivate` is false if the drive has no access control lists or they could not
 * be set. A failed write removes the file, so that half a key is never taken for a key.
 */
export async function writeNewFile(
  path: string,
  content: FileBytes | string,
  secret: boolean,
  mode = 0o644,
): Promise<{ readonly isPrivate: boolean }> {
  const file = await open(path, 'wx', secret ? 0o600 : mode & 0o777)
  try {
    // Restrict access while the file is still empty.
    const isPrivate = secret && (process.platform !== 'win32' || isInProfile(path) || (await restrict(path)))
    await writeFile(file, content)
    await sync(file)
    await file.close()
    return { isPrivate }
  } catch (error) {
    await file.close().catch(() => undefined)
    await rm(path, { force: true }).catch(() => undefined)
    throw error
  }
}

export async function sync(file: FileHandle): Promise<void> {
  try {
    await file.sync()
  } catch (error) {
    if (!NO_SYNC.includes(String((error as NodeJS.ErrnoException).code))) throw error
  }
}

function isInProfile(path: string): boolean {
  return resolve(path).toLowerCase().startsWith(join(homedir(), sep).toLowerCase())
}

/**
 * Gives only the current user access to the file, on Windows. The user is named by security id, because a user name may also be the name of
 * the machine or a domain.
 */
async function restrict(path: string): Promise<boolean> {
  const run = (name: string, words: readonly string[]) =>
    promisify(execFile)(systemProgram(name), words, { windowsHide: true, timeout: SYSTEM_PROGRAM_MS })
  try {
    const user = /"(S-1-[\d-]+)"\s*$/.exec((await run('whoami.exe', ['/user', '/fo', 'csv', '/nh'])).stdout)?.[1]
    if (user === undefined) return false
    await run('icacls.exe', [resolve(path), '/inheritance:r', '/grant:r', `*${user}:F`])
    return true
  } catch {
    return false
  }
}
