/** The folder in which the Python workers of this thread's evaluations list the logs that they created, and so may write again. */
import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { closeAtExit } from './instances.ts'

let named: string | undefined

/** The first worker that needs the folder creates it. It is removed when this thread exits, after the instances have closed. */
export function claimsFolder(): string {
  if (named !== undefined) return named
  const folder = join(tmpdir(), `grapevine-${randomUUID()}`)
  closeAtExit()
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  named = folder
  return folder
}
