import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ownEnvironment } from '../../src/platform/node/preflight/own-environment.ts'
import { rehearsalOf } from '../../src/platform/node/preflight/stage.ts'
import { scratchFolder } from '../support/scratch.ts'

for (const [holder, sharing] of [
  ['this', 'independent'],
  ['shared', 'shared'],
] as const)
  test(`the rehearsal judges the check's recording of a module whose position is in \`${holder}\``, async () => {
    const file = join(scratchFolder(), 'walk.mjs')
    writeFileSync(
      file,
      `import { appendFileSync } from 'node:fs'
      const log = (letter) => appendFileSync(import.meta.filename + '.log', letter)
      const shared = {}
      log('i')
      export default class {
        observationSpace = { kind: 'box', shape: [1], low: 0, high: 999 }
        actionSpace = { kind: 'discrete', n: 2 }
        steps = 0
        reset({ seed = 0 } = {}) { return { observation: [${holder}.at = seed % 99] } }
        step() { log('s'); return { observation: [++${holder}.at], reward: 0, terminated: ++this.steps % 2 === 0, truncated: false } }
      }`,
    )
    const own = await ownEnvironment(file, {}, true, { rehearses: true })
    const checked = readFileSync(`${file}.log`, 'utf8')
    assert.equal((await rehearsalOf({ ...own!, options: {} }, { hasSeveral: true, depth: 'brief' })).sharing, sharing)
    // The check's 20 steps hold enough whole episodes. So there is no second import, and only the steps of two instances side by side.
    if (sharing === 'independent') assert.equal(readFileSync(`${file}.log`, 'utf8'), checked + 's'.repeat(40))
  })
