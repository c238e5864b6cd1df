/** Runs another program to get information about this machine. */
import { execFile } from 'node:child_process'
import { QUESTION_MS } from '../limits.ts'

/** The program's stdout, or null if it is missing, fails or takes too long. */
export function outputOf(program: string, words: readonly string[], env = process.env): Promise<string | null> {
  return new Promise((resolve) => {
    execFile(program, words, { env, timeout: QUESTION_MS, windowsHide: true }, (error, stdout) => resolve(error === null ? stdout : null))
  })
}
