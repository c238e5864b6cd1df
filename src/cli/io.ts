/**
 * The process as the commands see it, so that tests can put another in its place. Writing never waits. Lines that a slow reader does not take are
 * kept up to a bound, then dropped and counted. A reader that is gone is reported once.
 */
import type { SshOptions } from '../launch/ssh.ts'
import { MAX_UNREAD_BYTES } from './limits.ts'

const TERMINATING = ['SIGTERM', 'SIGUSR1', 'SIGUSR2'] as const

export interface Output {
  write(text: string): void
  readonly isTerminal: boolean
  /** Width of the terminal, as it is now. */
  readonly columns: number
}

export interface Io {
  readonly out: Output
  readonly err: Output
  readonly env: Readonly<Record<string, string | undefined>>
  /** Lines dropped because the reader of `out` did not take them. */
  readonly droppedWrites: () => number
  /**
   * SIGINT, SIGTERM, `SIGHUP` when the terminal that shows `out` was closed, and `pipe` when the reader of `out` is gone. Whatever writes to no
   * terminal outlives the one that it was started from, as nohup wants, except on Windows, which ends every process of a window seconds after
   * its SIGHUP. Ctrl-Break there counts as SIGINT, and SIGUSR1 and SIGUSR2, with which schedulers announce the end, as SIGTERM.
   * The returned function unsubscribes.
   */
  onLeave(listener: (why: 'SIGINT' | 'SIGTERM' | 'SIGHUP' | 'pipe') => void): () => void
  /** Ends the process at once. */
  exit(code: number): void
}

/** ssh asks its questions on the terminal itself; a person is there to answer where the log goes to one. */
export function sshOptions({ env, err }: Io): SshOptions {
  return { command: env.GRAPEVINE_SSH, interactive: err.isTerminal }
}

/** `takeOver` is called when signals get a listener for the first time, so that the launcher stops handling them. */
export function processIo(takeOver: () => void): Io {
  let dropped = 0
  const output = (stream: NodeJS.WriteStream): Output => ({
    write(text) {
      if (stream.destroyed || stream.errored !== null) return
      if (stream.writableLength <= MAX_UNREAD_BYTES) stream.write(text)
      else if (stream === process.stdout) dropped++
    },
    isTerminal: stream.isTTY === true && process.env.TERM !== 'dumb',
    get columns() {
      // A terminal that does not know its size says 0.
      return stream.columns || 80
    },
  })
  // Without a listener a closed pipe is an uncaught exception.
  process.stderr.on('error', () => undefined)
  process.stdout.on('error', () => undefined)
  return {
    out: output(process.stdout),
    err: output(process.stderr),
    env: process.env,
    droppedWrites: () => dropped,
    onLeave(listener) {
      const interrupt = () => listener('SIGINT')
      const terminate = () => listener('SIGTERM')
      const hangUp = () => {
        if (process.stdout.isTTY || process.platform === 'win32') listener('SIGHUP')
      }
      const closed = () => listener('pipe')
      process.on('SIGINT', interrupt)
      process.on('SIGBREAK', interrupt)
      for (const signal of TERMINATING) process.on(signal, terminate)
      process.on('SIGHUP', hangUp)
      process.stdout.on('error', closed)
      takeOver()
      return () => {
        process.off('SIGINT', interrupt)
        process.off('SIGBREAK', interrupt)
        for (const signal of TERMINATING) process.off(signal, terminate)
        process.off('SIGHUP', hangUp)
        process.stdout.off('error', closed)
      }
    },
    exit: (code) => process.exit(code),
  }
}
