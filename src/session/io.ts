/**
 * The interface to the process's output and signals, which the library and tests replace. Writing never blocks. Output that a slow reader
 * has not consumed is buffered up to a limit, and then dropped and counted. A closed pipe is reported once.
 */

import type { SshOptions } from '../launch/ssh.ts'
import { drawn, type Look } from '../util/control-characters.ts'
import { MAX_UNREAD_BYTES } from './limits.ts'

const TERMINATING = ['SIGTERM', 'SIGUSR1', 'SIGUSR2'] as const

export interface Output {
  /** Control characters in `text`, apart from line feeds and tabs, are shown as escapes. Only `look` colours or erases anything. */
  write(text: string, look?: Look): void
  readonly isTerminal: boolean
  /** Width of the terminal, as it is now. */
  readonly columns: number
}

export interface Io {
  readonly out: Output
  readonly err: Output
  readonly env: Readonly<Record<string, string | undefined>>
  /** The number of writes that were dropped because the reader of `out` was too slow. */
  readonly droppedWrites: () => number
  /**
   * Calls `listener` when the process should exit, and returns a function that unsubscribes. The reasons are SIGINT, SIGTERM, `SIGHUP` (the
   * terminal of `out` was closed) and `pipe` (the reader of `out` is gone).
   *
   * SIGHUP is ignored if `out` is not a terminal, as nohup expects, except on Windows, which kills a window's processes seconds after their
   * SIGHUP. Ctrl-Break on Windows counts as SIGINT. SIGUSR1 and SIGUSR2, with which schedulers announce the end of a job, count as SIGTERM.
   */
  onLeave(listener: (why: 'SIGINT' | 'SIGTERM' | 'SIGHUP' | 'pipe') => void): () => void
  /** Ends the process at once. */
  exit(code: number): void
}

/** What a command or a session needs beside its arguments. */
export interface Context {
  readonly io: Io
  readonly version: string
}

/** `colour` if `out` is a terminal whose user has not asked for plain text, and otherwise undefined. */
export function colourOn({ out, env }: Io, colour: Look['colour']): Look['colour'] {
  return out.isTerminal && (env.NO_COLOR ?? '') === '' ? colour : undefined
}

/** ssh prompts directly on the terminal. A user is assumed to be present if stderr is a terminal. */
export function sshOptions({ env, err }: Io): SshOptions {
  return { command: env.GRAPEVINE_SSH, interactive: err.isTerminal }
}

/**
 * Creates the `Io` of this process. The start script grapevine.cjs handles signals until a command adds its own listener. `takeOver` is
 * then called, and makes that script remove its handlers.
 */
export function processIo(takeOver: () => void): Io {
  let dropped = 0
  const output = (stream: NodeJS.WriteStream): Output => ({
    write(text, look) {
      if (stream.destroyed || stream.errored !== null) return
      if (stream.writableLength <= MAX_UNREAD_BYTES) stream.write(drawn(text, look))
      else if (stream === process.stdout) dropped++
    },
    isTerminal: stream.isTTY === true && process.env.TERM !== 'dumb',
    get columns() {
      // A terminal that does not know its size reports 0 columns.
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
