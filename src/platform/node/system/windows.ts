/** Where Windows keeps what other systems have in the PATH or in the data folder. */
import { createHash } from 'node:crypto'
import { createConnection } from 'node:net'
import { join, resolve } from 'node:path'
import { LOCK_WATCH_MS } from '../limits.ts'

/** The whole path: a bare name is first looked for in the current folder, and Git Bash has its own `whoami`. */
export function systemProgram(name: string): string {
  return join(process.env.SystemRoot ?? 'C:\\Windows', 'System32', name)
}

/** The control pipe of a data folder. Pipe names are global, so the name is drawn from the folder's. */
export function pipeName(dataDir: string): string {
  return `\\\\.\\pipe\\grapevine-${createHash('sha256').update(resolve(dataDir).toLowerCase()).digest('hex').slice(0, 32)}`
}

/** A pipe ends with its process. While that stands still, the pipe takes a few connections and lets further ones wait. False on other systems. */
export async function hasPipe(dataDir: string): Promise<boolean> {
  if (process.platform !== 'win32') return false
  const socket = createConnection({ path: pipeName(dataDir), timeout: LOCK_WATCH_MS })
  return new Promise<boolean>((done) => {
    socket.on('connect', () => done(true)).on('timeout', () => done(true))
    socket.on('error', ({ code }: NodeJS.ErrnoException) => done(code !== 'ENOENT'))
  }).finally(() => socket.destroy())
}
