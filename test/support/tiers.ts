/** The tiers of the tests. A file's folder decides its tier: what no slow tier claims is quick. Paths are relative to the repository, with `/`. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'

export const ROOT = join(import.meta.dirname, '../..')

export const TIERS = ['quick', 'e2e', 'release', 'platforms'] as const
export type Tier = (typeof TIERS)[number]

const SLOW_FOLDERS: Readonly<Record<Exclude<Tier, 'quick'>, readonly string[]>> = {
  e2e: ['test/e2e', 'test/python', 'test/envs/bridge', 'test/sim/long'],
  release: ['test/release'],
  platforms: ['test/platforms'],
}

/** Every file under `folder`, sorted, without installed packages. */
export function filesUnder(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter(({ name }) => name !== 'node_modules')
    .flatMap((entry) => (entry.isDirectory() ? filesUnder(`${folder}/${entry.name}`) : [`${folder}/${entry.name}`]))
    .sort()
}

export function filesOf(tier: Tier): string[] {
  const tests = (folder: string) => filesUnder(folder).filter((path) => path.endsWith('.test.ts'))
  if (tier !== 'quick') return SLOW_FOLDERS[tier].flatMap(tests)
  const slow = Object.values(SLOW_FOLDERS).flat()
  return tests('test').filter((path) => !slow.some((folder) => path.startsWith(`${folder}/`)))
}
