/** What a clone needs on Windows: LF in its files, npm scripts that cmd runs, and a test run that fails where no test ran. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { scratchFolder } from '../support/scratch.ts'
import { filesUnder, ROOT } from '../support/tiers.ts'

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

test('text is checked out with LF', () => {
  assert.match(read('.gitattributes'), /^\* text=auto eol=lf$/m)
})

test('no npm script has what only sh understands: single quotes, variables, patterns, a command of Unix', () => {
  const scripts = Object.values<string>(JSON.parse(read('package.json')).scripts)
  assert.deepEqual(
    scripts.filter((script) => /['$*;]|(^|&& )(\w+=|\.\/|(rm|cp|mv|mkdir|bash|sh) )/.test(script)),
    [],
  )
})

test('a run of the tests takes a path with backslashes, and fails where no test ran or a file of a batch cannot load', () => {
  const clone = scratchFolder()
  const support = ['announce.cjs', 'batches.ts', 'queue.ts', 'scratch.ts', 'seconds.json', 'seconds.ts', 'tiers.ts', 'tools.ts']
  const needed = ['package.json', 'scripts/test.ts', 'test/package.json', ...support.map((name) => `test/support/${name}`)]
  for (const path of [...needed, 'src/platform/node/strip-cache.cjs']) cpSync(join(ROOT, path), join(clone, path))
  const run = (...texts: string[]) => {
    mkdirSync(join(clone, 'test/wire'), { recursive: true })
    for (const [i, text] of texts.entries())
      writeFileSync(join(clone, `test/wire/${i}.test.ts`), `import { test } from 'node:test'\n${text}`)
    const env = { ...process.env, NODE_TEST_CONTEXT: undefined }
    return spawnSync(process.execPath, ['scripts/test.ts', 'quick', 'test\\wire'], { cwd: clone, env, encoding: 'utf8' })
  }
  const passed = run("test('it', () => {})")
  assert.equal(passed.status, 0, passed.stderr)
  const empty = run('')
  assert.equal(empty.status, 1)
  assert.match(empty.stderr, /No test ran/)
  const batch = run(
    "test('first', () => new Promise((resolve) => setTimeout(resolve, 50)).then(() => { globalThis.ended = true }))",
    "throw new Error('broken')",
    "if (globalThis.ended) test('loaded after the first has ended', () => {})",
  )
  assert.equal(batch.status, 1)
  assert.match(batch.stdout, /not ok 2 - test\/wire\/1.test.ts.* ok 1 - loaded after the first has ended/s)
})

test("the manual's commands mean the same in sh, cmd and PowerShell", () => {
  const pages = ['README.md', ...filesUnder('docs').filter((path) => path.endsWith('.md'))]
  const blocks = pages.flatMap((page) => [...read(page).matchAll(/```(?:sh|console)\n(.*?)```/gs)])
  const commands = blocks.flatMap(([, block]) => block!.split('\n')).filter((line) => /^(\$ )?(\w+=\S* )*(grapevine|pip) /.test(line))
  assert.ok(commands.length > 40, 'the commands were found')
  // PowerShell makes a list at a comma, and cmd knows neither comments nor single quotes.
  const outsideQuotes = (line: string) => line.replace(/^\$ /, '').replace(/"[^"$`%]*"/g, '')
  assert.deepEqual(
    commands.filter((line) => /^\w+=|[,#'"\\$%@{}()&*]/.test(outsideQuotes(line))),
    [],
  )
})
