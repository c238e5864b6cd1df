/**
 * Temporary folders for tests that start processes. They are removed when the test file's process exits, and not in an `after` hook: hooks run in the
 * order of their registration, so a folder's would run while the process that writes there is alive, and a hook that throws skips those that follow.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** For a process that was killed a moment ago and has not ended yet. */
const REMOVAL_RETRIES = 5

const folders: string[] = []
process.once('exit', () => {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true, maxRetries: REMOVAL_RETRIES })
})

/** Its name is short, since paths of sockets are limited. */
export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'gv-'))
  folders.push(folder)
  return folder
}
