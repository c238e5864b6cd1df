/** The queue of the test runner, on test files that are written here. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { scratchFolder } from '../support/scratch.ts'

const FILES = {
  'short.mjs': [1, "test('fails', () => { throw new Error('wrong') })"],
  'waits.mjs': [3, "test('passes', () => {}); test('waits for ever', () => new Promise(() => setInterval(() => {}, 100)))"],
  'loops.mjs': [2, "process.on('SIGTERM', () => {}); test('passes', () => {}); test('loops for ever', () => { for (;;); })"],
} as const

test('the longest file runs first, and a test that hangs is named and ended', () => {
  const cwd = scratchFolder()
  const programs = Object.entries(FILES).map(([path, [seconds, text]]) => {
    writeFileSync(join(cwd, path), `import { test } from 'node:test'\n${text}`)
    return { path, files: [path], seconds }
  })
  const runner = `
    import { runQueue } from ${JSON.stringify(import.meta.resolve('../support/queue.ts'))}
    const { events, seconds, failures } = runQueue(${JSON.stringify(programs)}, { concurrency: 1, timeoutMs: 4000, execArgv: [] })
    await events.toArray()
    console.log(JSON.stringify({ order: [...seconds.keys()], failures }))`
  writeFileSync(join(cwd, 'runner.mjs'), runner)
  const { NODE_TEST_CONTEXT: _, ...env } = process.env
  const { order, failures } = JSON.parse(execFileSync(process.execPath, ['runner.mjs'], { cwd, env, encoding: 'utf8', timeout: 60_000 }))
  assert.deepEqual(order, ['waits.mjs', 'loops.mjs', 'short.mjs'])
  assert.deepEqual(failures, [
    'Ended after 4 s: waits.mjs > waits for ever',
    'Ended after 4 s: loops.mjs > loops for ever',
    `Failed: fails (${join(cwd, 'short.mjs')}): wrong`,
  ])
})
