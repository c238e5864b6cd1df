/** Whoever joined knows others: the founder may die as soon as there are two. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'

const root = join(import.meta.dirname, '../..')

test('four join at once and the founder is killed as soon as two have joined: one swarm is left', () => {
  const options = ['--require', './src/platform/node/strip-cache.cjs', 'scripts/chaos/main.ts', '--early-founder', '--times', '1']
  const { status, stdout, stderr } = spawnSync(process.execPath, options, { cwd: root, encoding: 'utf8' })
  assert.equal(status, 0, `${stderr}\n${stdout.replaceAll('{"what"', '\n{"what"')}`)
})
