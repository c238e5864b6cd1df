/**
 * Finds the files that a host needs for a Node subpath import such as `import '#rules'`: the package.json whose `imports` define that name,
 * and the files that the name maps to under any condition. Like installed packages, these files are left out of the environment's version,
 * because stored runs depend on that version staying the same.
 */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { modulesOf } from '../envs/loading/sources.ts'

const SUBPATH_IMPORT = /\b(?:import\(?|require\(|from)\s*['"](#[^'"\n]+)['"]/g

/** The further files that the modules among `paths` need for their subpath imports, directly or indirectly. */
export function subpathImportsOf(paths: readonly string[]): string[] {
  const files = new Set(paths)
  const known = files.size
  for (const file of files) {
    const scope = /\.[cm]?[jt]s$/.test(file) ? packageFileOf(dirname(file)) : null
    if (scope === null) continue
    for (const [, specifier] of readFileSync(file, 'utf8').matchAll(SUBPATH_IMPORT)) {
      const { imports } = JSON.parse(readFileSync(scope, 'utf8').trim())
      const targets = targetsOf(specifier!, imports ?? {}).map((target) => join(dirname(scope), target))
      for (const path of [scope, ...targets.filter(existsSync).flatMap(modulesOf)]) files.add(path)
    }
  }
  return [...files].slice(known)
}

function packageFileOf(folder: string): string | null {
  const path = join(folder, 'package.json')
  return existsSync(path) ? path : folder === dirname(folder) ? null : packageFileOf(dirname(folder))
}

/** The relative paths to which `imports` maps `specifier`. A key may have one `*`, and a value may nest conditions and lists. */
function targetsOf(specifier: string, imports: object): string[] {
  const leaves = (value: unknown): string[] => (typeof value === 'string' ? [value] : Object.values(value ?? {}).flatMap(leaves))
  return Object.entries(imports).flatMap(([key, value]) => {
    const [before = '', after = ''] = key.split('*')
    const middle = specifier.slice(before.length, specifier.length - after.length)
    const targets = key.split('*').join(middle) === specifier ? leaves(value) : []
    return targets.filter((target) => target.startsWith('./')).map((target) => target.split('*').join(middle))
  })
}
