/**
 * A named pipe as the standard input of a child. Its end here is a plain file, unlike that of a pipe which Node makes, so that any thread writes a
 * request with one call instead of asking the thread that owns the child: that makes a step of a vector several times as quick.
 */
import { execFileSync } from 'node:child_process'
import { closeSync, constants, mkdtempSync, openSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export interface Pipe {
  /** For the child, and to be closed here when it has it. */
  readonly readEnd: number
  readonly writeEnd: number
}

/** null: the system has no such pipes. */
export function makePipe(platform = process.platform): Pipe | null {
  // The mkfifo of Git Bash makes something that only its own programs can open.
  if (platform === 'win32') return null
  const folder = mkdtempSync(join(tmpdir(), 'grapevine-'))
  try {
    const path = join(folder, 'requests')
    execFileSync('mkfifo', ['-m', '600', path], { stdio: 'ignore' })
    return openPipe(path)
  } catch {
    return null
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

export function openPipe(path: string): Pipe {
  // An end that is opened without waiting lets the other one open; the child gets one that waits.
  const first = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  const writeEnd = openSync(path, 'w')
  const readEnd = openSync(path, 'r')
  closeSync(first)
  return { readEnd, writeEnd }
}
