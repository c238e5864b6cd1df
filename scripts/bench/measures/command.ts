/** `grapevine` as a user runs it. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import type { Flags } from '../runner/study.ts'

export const LAUNCHER = join(import.meta.dirname, '../../../src/cli/grapevine.cjs')

/** The command that `npm run build` makes in a checkout. It starts sooner than the sources do. */
export const BUILT = 'dist/lib/cli/grapevine.cjs'

/** A file of this checkout. */
export function inCheckout(path: string): string {
  return join(import.meta.dirname, '../../..', path)
}

export function wordsOf(flags: Flags): string[] {
  return Object.entries(flags).map(([name, value]) => `--${name.replace(/^set\./, 'set=')}=${value}`)
}

/** Runs it to its end with --json, and returns the lines that it printed. Throws if it fails. */
export function grapevine(...words: readonly (string | number)[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [LAUNCHER, ...words.map(String), '--json'], {
    encoding: 'utf8',
    maxBuffer: Infinity,
  })
  const lines = stdout.split('\n').filter((line) => line.startsWith('{'))
  if (status !== 0) throw new Error(`grapevine ${words.join(' ')} exited with ${status}: ${stderr || lines.slice(-2).join('\n')}`)
  return lines.map((line) => JSON.parse(line))
}
