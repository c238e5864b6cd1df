/** Where Windows keeps what other systems have in the PATH or in the data folder. */
import { createHash } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'

const PIPES = '\\\\.\\pipe\\'

/** The whole path: a bare name is first looked for in the current folder, and Git Bash has its own `whoami`. */
export function systemProgram(name: string): string {
  return join(process.env.SystemRoot ?? 'C:\\Windows', 'System32', name)
}

/** The control pipe of a data folder. Pipe names are global, so the name is drawn from the folder's. */
export function pipeName(dataDir: string): string {
  return `${PIPES}grapevine-${createHash('sha256').update(resolve(dataDir).toLowerCase()).digest('hex').slice(0, 32)}`
}

/** A pipe ends with its process, and is listed also while that process stands still. False on other systems. */
export async function hasPipe(dataDir: string): Promise<boolean> {
  const names = process.platform === 'win32' ? await readdir(PIPES).catch(() => []) : []
  return names.some((name) => PIPES + name === pipeName(dataDir))
}
