/** A real Node older than 24 on this machine, if the PATH has one outside of node_modules. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

const OLDEST_USABLE = 24

export function olderNode(): string | null {
  const files = (process.env.PATH ?? '')
    .split(delimiter)
    .filter((entry) => !entry.includes('node_modules'))
    .map((entry) => join(entry, 'node'))
    .filter((file) => existsSync(file))
  const major = (file: string) => Number(spawnSync(file, ['-p', 'process.versions.node'], { encoding: 'utf8' }).stdout.split('.')[0])
  return files.find((file) => major(file) < OLDEST_USABLE) ?? null
}
