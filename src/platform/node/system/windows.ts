/** Windows specifics: the paths of system programs, and the named pipe that replaces the control socket. */
import { createHash } from 'node:crypto'
import { createConnection } from 'node:net'
import { join, resolve } from 'node:path'
import { LOCK_WATCH_MS } from '../limits.ts'

/**
 * The full path of a Windows system program. A bare name is unsafe: Windows searches the current folder first, and Git Bash has its own
 * `whoami`.
 */
export function systemProgram(name: string): string {
  return join(process.env.SystemRoot ?? 'C:\\Windows', 'System32', name)
}

/** The control pipe of a data folder. Pipe names are global, so the name is a hash of the folder's path. */
export function pipeName(dataDir: string): string {
  return `\\\\.\\pipe\\grapevine-${createHash('sha256').update(resolve(dataDir).toLowerCase()).digest('hex').slice(0, 32)}`
}

/**
 * Whether a process holds the folder's control pipe, which disappears when that process exits. A timeout counts as yes, because the pipe of
 * a suspended process accepts a few connections and leaves the rest waiting. Always false on other systems.
 */
export async function hasPipe(dataDir: string): Promise<boolean> {
  if (process.platform !== 'win32') return false
  const socket = createConnection({ path: pipeName(dataDir), timeout: LOCK_WATCH_MS })
  return new Promise<boolean>((done) => {
    socket.on('connect', () => done(true)).on('timeout', () => done(true))
    socket.on('error', ({ code }: NodeJS.ErrnoException) => done(code !== 'ENOENT'))
  }).finally(() => socket.destroy())
}
