/**
 * `node scripts/test.ts TIER [PART...]` runs the test files of a tier, or those whose path contains one of the PARTs, each once, with Node's runner.
 * The slow tiers first install their tools. Exits with code 1 when a test fails or none ran. With CI=true a skipped test is a failure.
 */
import { createRequire } from 'node:module'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { run } from 'node:test'
import { spec, tap } from 'node:test/reporters'
import { inBatches } from '../test/support/batches.ts'
import { filesOf, filesUnder, ROOT, TIERS } from '../test/support/tiers.ts'
import { installTools } from '../test/support/tools.ts'

/** For one file or batch on two cores with much else to do; it only ends what hangs. */
const FILE_TIMEOUT_MS = 900_000

const STRIP_CACHE = join(ROOT, 'src/platform/node/strip-cache.cjs')

const [name, ...parts] = process.argv.slice(2)
const tier = TIERS.find((known) => known === name)
if (tier === undefined) refuse(`There is no tier '${name}'. Name one of ${TIERS.join(', ')}.`)
const files = filesOf(tier).filter((path) => parts.length === 0 || parts.some((part) => path.includes(part.replaceAll('\\', '/'))))
if (files.length === 0) refuse(`No file of the tier ${tier} has ${parts.join(' or ')} in its path.`)

if (tier !== 'quick') installTools()
process.chdir(ROOT)
const { keepStripped } = createRequire(import.meta.url)(STRIP_CACHE) as { keepStripped(paths: readonly string[]): void }
keepStripped(['src', 'scripts', 'test'].flatMap(filesUnder).filter((path) => path.endsWith('.ts')))
const programs = tier === 'quick' ? inBatches(files) : files
const events = run({
  files: programs,
  // One more than there are cores, since some files mostly wait. Slow tests have deadlines and get the machine to themselves.
  concurrency: tier === 'quick' ? availableParallelism() + 1 : 1,
  timeout: FILE_TIMEOUT_MS,
  execArgv: ['--require', STRIP_CACHE],
})
events.on('test:fail', ({ todo }) => {
  if (!todo) process.exitCode = 1
})
events.on('test:pass', ({ skip, name, file }) => {
  if (!skip || process.env.CI !== 'true') return
  process.exitCode = 1
  console.error(`Skipped, which CI=true forbids: ${name} (${file}): ${skip}`)
})
let ran = 0
events.on('test:complete', ({ skip, name, details }) => {
  // The runner reports a file as a test of that name, also where it holds none.
  if (!skip && details.type !== 'suite' && !programs.includes(name)) ran++
})
events.on('end', () => {
  if (ran > 0) return
  process.exitCode = 1
  console.error('No test ran, which counts as a failure.')
})
events.compose(process.stdout.isTTY ? new spec() : tap).pipe(process.stdout)

function refuse(message: string): never {
  console.error(message)
  process.exit(2)
}
