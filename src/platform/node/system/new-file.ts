/**
 * Writes a file that does not exist yet, through to the disk. A secret is readable by its user only: by mode 0600, and on Windows, which ignores modes,
 * by its place in the user's profile or else by an access list of its own. Throws what the system does, EEXIST included.
 */
import { execFile } from 'node:child_process'
import { type FileHandle, open } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join, resolve, sep } from 'node:path'
import { promisify } from 'node:util'
import { SYSTEM_PROGRAM_MS } from '../limits.ts'
import { systemProgram } from './windows.ts'

/** Of folders in which nothing can be synced (some network and shared ones): what was written there is as safe as it gets. */
const NO_SYNC = ['EINVAL', 'ENOTSUP', 'ENOSYS']

/** `isPrivate` is false for a secret where the drive has no access lists, or they could not be set. */
export async function writeNewFile(path: string, content: Uint8Array | string, secret: boolean): Promise<{ readonly isPrivate: boolean }> {
  const file = await open(path, 'wx', secret ? 0o600 : 0o644)
  try {
    // While it is still empty.
    const isPrivate = secret && (process.platform !== 'win32' || isInProfile(path) || (await restrict(path)))
    await file.writeFile(content)
    await sync(file)
    return { isPrivate }
  } finally {
    await file.close()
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

/** The user is named by security id: a name may also be the machine's or a domain's. */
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
