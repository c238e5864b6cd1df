/** How long the slower test files took when the runner last had `--record`. The times only order the queue, so they need not be current. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { tierOf } from './tiers.ts'

const TABLE = join(import.meta.dirname, 'seconds.json')

/** What a file is expected to take if the table does not list it. A quick file is listed only if it takes a second or more. */
const USUAL_SECONDS = { quick: 0.3, slow: 30 }

const recorded: Readonly<Record<string, number>> = JSON.parse(readFileSync(TABLE, 'utf8'))

export function expectedSeconds(path: string): number {
  return recorded[path] ?? USUAL_SECONDS[tierOf(path) === 'quick' ? 'quick' : 'slow']
}

/** Updates the table with the `measured` times, and drops the files that are not among `existing`. */
export function recordSeconds(measured: ReadonlyMap<string, number>, existing: readonly string[]): void {
  const rows = existing.map((path) => [path, Math.floor(measured.get(path) ?? recorded[path] ?? 0)] as const)
  writeFileSync(TABLE, `${JSON.stringify(Object.fromEntries(rows.filter(([, seconds]) => seconds > 0)), null, 2)}\n`)
}
