/** Asks another program about this machine. */
import { execFile } from 'node:child_process'
import { QUESTION_MS } from '../limits.ts'

/** What it printed; null: it is missing, failed or took too long. */
export function outputOf(program: string, words: readonly string[], env = process.env): Promise<string | null> {
  return new Promise((resolve) => {
    execFile(program, words, { env, timeout: QUESTION_MS, windowsHide: true }, (error, stdout) => resolve(error === null ? stdout : null))
  })
}
