/**
 * A named pipe that serves as a child's standard input. Unlike the pipes that Node creates, its write end is a plain file descriptor. So
 * any thread can write a request with one system call, without asking the thread that owns the child. That makes a vector step several
 * times faster.
 */
import { execFileSync } from 'node:child_process'
import { closeSync, constants, openSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryFolder } from '../../util/temporary-folder.ts'

export interface Pipe {
  /** The child's end. Close it in this process once the child has started. */
  readonly readEnd: number
  readonly writeEnd: number
}

/** Creates and opens a named pipe. Returns null if the system has no named pipes. */
export function makePipe(platform = process.platform): Pipe | null {
  // Git Bash has a mkfifo, but only Git Bash's own programs can open what it creates.
  if (platform === 'win32') return null
  const folder = temporaryFolder()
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
  // Opening the write end blocks until there is a reader, so a non-blocking read end is opened first. The child gets a blocking read end.
  const first = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  const writeEnd = openSync(path, 'w')
  const readEnd = openSync(path, 'r')
  closeSync(first)
  return { readEnd, writeEnd }
}
