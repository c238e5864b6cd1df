/** The manual's example of hindsight replay, which asserts its success rate. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { scratchFolder } from '../support/scratch.ts'
import { packaged } from './support.ts'

test('train chooses hindsight replay, and flips 10 bits', { skip: withoutGymnasium() }, () => {
  const page = readFileSync(join(import.meta.dirname, '../../docs/sparse-rewards.md'), 'utf8')
  const [, script] = /## Hindsight replay.*?```python\n(.*?)```/s.exec(page)!
  const { status, stdout, stderr } = spawnSync('python3', ['-c', script!], {
    cwd: scratchFolder(),
    env: { ...packaged(), HOME: scratchFolder() },
    encoding: 'utf8',
  })
  assert.equal(status, 0, stderr)
  assert.match(stdout + stderr, /apex, with hindsight replay/)
})
