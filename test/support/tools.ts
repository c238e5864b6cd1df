/** The packages that only the slow tiers need. test/package.json pins them, and `npm ci` of the repository leaves them out. */
import { execSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { ROOT } from './tiers.ts'

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

const versions: Readonly<Record<string, string>> = JSON.parse(read('test/package.json')).devDependencies
export const TOOLS = Object.keys(versions)

/** Whether tests find every tool in its pinned version. */
export function areToolsInstalled(): boolean {
  return TOOLS.every((name) => {
    const found = ['test/', ''].map((folder) => `${folder}node_modules/${name}/package.json`).find((path) => existsSync(join(ROOT, path)))
    return found !== undefined && JSON.parse(read(found)).version === versions[name]
  })
}

/** Installs them into test/node_modules unless they are there. Throws when npm fails. */
export function installTools(): void {
  if (areToolsInstalled()) return
  execSync('npm run --silent test:tools', { cwd: ROOT, stdio: ['ignore', 2, 2] })
}

interface Followed {
  /** Whether `import type` and `await import()` count, which only the type checker always follows. */
  readonly types: boolean
  /** The files whose own imports count. */
  readonly through: RegExp
}

/** The files and packages that `path` imports, directly or not. */
export function importsOf(path: string, followed: Followed, found = new Set<string>()): Set<string> {
  const imports = /(?:^(?:import|export) (type )?(?:[\w\s{},*]+ from )?|(await import\())'([^']+)'\)?$/gm
  for (const [, isType, isLate, specifier = ''] of read(path).matchAll(imports)) {
    const target = specifier.startsWith('.') ? posix.join(posix.dirname(path), specifier) : specifier
    if (found.has(target) || ((isType ?? isLate) !== undefined && !followed.types)) continue
    found.add(target)
    if (followed.through.test(target) && existsSync(join(ROOT, target))) importsOf(target, followed, found)
  }
  return found
}
