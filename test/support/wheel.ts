/** The wheel of the current sources, built as the manual says. pip fetches the build backend from its registry. */
import { execFile } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'

/** Builds the wheel into `folder`, and returns its path. */
export async function builtWheel(folder: string): Promise<string> {
  await promisify(execFile)('npm', ['run', 'build:python', '--', folder], { cwd: join(import.meta.dirname, '../..') })
  return join(folder, readdirSync(folder).find((name) => name.endsWith('.whl'))!)
}
