/**
 * The first step of `npm run check`: tsc over the whole tree. Where the tools of the slow tiers are not installed, the files that import them cannot
 * be checked; they are left out and counted. CI installs the tools first.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { filesUnder, ROOT } from '../test/support/tiers.ts'
import { areToolsInstalled, importsOf, TOOLS } from '../test/support/tools.ts'

const whole = join(ROOT, 'tsconfig.json')
const compiler = join(dirname(createRequire(import.meta.url).resolve('@typescript/native/package.json')), 'bin/tsc')
const project = areToolsInstalled() ? whole : withoutTools()
process.exitCode = spawnSync(process.execPath, [compiler, '-p', project], { stdio: 'inherit' }).status ?? 1

/** Writes a project without the files that need the tools, and returns its path. */
function withoutTools(): string {
  const needsTools = (path: string) =>
    [...importsOf(path, { types: true, through: /^(test|scripts)\// })].some((name) => TOOLS.includes(name))
  const left = ['test', 'scripts'].flatMap(filesUnder).filter((path) => path.endsWith('.ts') && needsTools(path))
  console.log(`The types of ${left.length} files that need the test tools are not checked; npm run test:tools installs the tools.`)
  const path = join(ROOT, 'node_modules/.cache/tsconfig.json')
  const exclude = [...JSON.parse(readFileSync(whole, 'utf8')).exclude, ...left].map((name) => join(ROOT, name))
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, JSON.stringify({ extends: whole, exclude }))
  return path
}
