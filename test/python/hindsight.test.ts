/** The manual's example of hindsight replay, which asserts its success rate, and a variant that cannot relabel. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { scratchFolder } from '../support/scratch.ts'
import { packaged } from './support.ts'

/** Runs the example after `change`, and returns what it printed. */
function outputOf(change: (script: string) => string = (script) => script): string {
  const page = readFileSync(join(import.meta.dirname, '../../docs/sparse-rewards.md'), 'utf8')
  const [, script] = /## Hindsight replay.*?```python\n(.*?)```/s.exec(page)!
  const { status, stdout, stderr } = spawnSync('python3', ['-c', change(script!)], {
    cwd: scratchFolder(),
    env: { ...packaged(), HOME: scratchFolder() },
    encoding: 'utf8',
  })
  assert.equal(status, 0, stderr)
  return stdout + stderr
}

test('train chooses hindsight replay, and flips 10 bits', { skip: withoutGymnasium() }, () => {
  assert.match(outputOf(), /apex, with hindsight replay/)
})

const ALONE = `
import os
class Alone(Bits):
    def __init__(self): os.mkdir("taken")
    def close(self): os.rmdir("taken")
grapevine.train(Alone, steps=1_500, environments=1)
`

test('an environment that allows one instance trains with its real goals', { skip: withoutGymnasium() }, () => {
  const output = outputOf((script) => script.split('policy =')[0] + ALONE)
  assert.match(output, /Hindsight replay has stopped.*needs an instance that does not train.*FileExistsError/)
})
