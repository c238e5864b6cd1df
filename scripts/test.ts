/**
 * `node scripts/test.ts TIER [PART...] [--record]` runs the test files of a tier, or those whose path contains one of the PARTs, and then prints
 * the slowest files and what failed. For a slow tier, PARTs choose among the files of both slow tiers. `--record` keeps the files' times for the
 * order of later runs. Exits with code 1 when a test fails or none ran. With CI=true a skipped test is a failure.
 */
import { createRequire } from 'node:module'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { spec, tap } from 'node:test/reporters'
import { parseArgs } from 'node:util'
import { alone, inBatches } from '../test/support/batches.ts'
import { runQueue } from '../test/support/queue.ts'
import { recordSeconds } from '../test/support/seconds.ts'
import { filesOf, filesUnder, ROOT, TIERS, testFiles } from '../test/support/tiers.ts'
import { installTools } from '../test/support/tools.ts'

/** For one batch or file on two cores with much else to do. These only end what hangs. */
const TIMEOUT_MS = { quick: 300_000, e2e: 900_000, release: 1_200_000 }
const SLOWEST_SHOWN = 10

/** The tests keep all cores busy, so V8's helper threads only add work. */
const FEWER_COLLECTIONS = ['--min-semi-space-size=32', '--max-semi-space-size=64', '--single-threaded-gc']

const STRIP_CACHE = join(ROOT, 'src/platform/node/strip-cache.cjs')

const { values, positionals } = parseArgs({ options: { record: { type: 'boolean' } }, allowPositionals: true })
const [name, ...parts] = positionals
const tier = TIERS.find((known) => known === name)
if (tier === undefined) refuse(`There is no tier '${name}'. Name one of ${TIERS.join(', ')}.`)
const among = tier === 'quick' || parts.length === 0 ? filesOf(tier) : [...filesOf('e2e'), ...filesOf('release')]
const has = (path: string, part: string): boolean => path.includes(part.replaceAll('\\', '/'))
const files = among.filter((path) => parts.length === 0 || parts.some((part) => has(path, part)))
const unmatched = parts.find((part) => !files.some((path) => has(path, part)))
if (unmatched !== undefined) {
  const isElsewhere = TIERS.flatMap(filesOf).some((path) => has(path, unmatched))
  const hint = `Run it with: ${tier === 'quick' ? 'npm run test:release' : 'npm test'} -- ${unmatched}`
  refuse(`No test file of this command has ${unmatched} in its path. ${isElsewhere ? hint : 'Check the word, and test/support/tiers.ts.'}`)
}

process.chdir(ROOT)
const { keepStripped } = createRequire(import.meta.url)(STRIP_CACHE) as { keepStripped(paths: readonly string[]): void }
keepStripped(['src', 'scripts', 'test'].flatMap(filesUnder).filter((path) => path.endsWith('.ts')))
if (tier !== 'quick') {
  installTools()
  await import('../test/support/built.ts')
}
const programs = tier === 'quick' ? inBatches(files) : files.map(alone)
const { events, seconds, failures } = runQueue(programs, {
  // Some quick files mostly wait. A slow file starts processes that have deadlines, and so needs a core.
  concurrency: availableParallelism() + Number(tier === 'quick'),
  timeoutMs: TIMEOUT_MS[tier],
  execArgv: ['--require', STRIP_CACHE, ...(tier === 'quick' ? FEWER_COLLECTIONS : [])],
})
const faults: string[] = []
events.on('test:pass', ({ skip, name, file }) => {
  if (skip && process.env.CI === 'true') faults.push(`Skipped, which CI=true forbids: ${name} (${file}): ${skip}`)
})
let ran = 0
events.on('test:complete', ({ skip, name, details }) => {
  // The runner reports a program as a test of that name, also where it holds none.
  if (!skip && details.type !== 'suite' && !programs.some(({ path }) => path === name)) ran++
})
const report = events.compose(process.stdout.isTTY ? new spec() : tap)
report.pipe(process.stdout)
await finished(report, { writable: false })

console.log('\nThe slowest files:')
for (const [path, took] of [...seconds].sort(([, a], [, b]) => b - a).slice(0, SLOWEST_SHOWN))
  console.log(`${took.toFixed(1).padStart(7)} s  ${path}`)
if (values.record) recordSeconds(seconds, testFiles())
if (ran === 0) faults.push('No test ran, which counts as a failure.')
for (const line of [...failures, ...faults]) {
  console.error(line)
  process.exitCode = 1
}

function refuse(message: string): never {
  console.error(message)
  process.exit(2)
}
