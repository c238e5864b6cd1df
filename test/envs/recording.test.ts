import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { surveyModule, tryBeforeSurvey } from '../../src/platform/node/threads/preflight.ts'
import { scratchFolder } from '../support/scratch.ts'

for (const [holder, differs] of [
  ['this', null],
  ['shared', 'state'],
] as const)
  test(`the survey judges the check's recording of a module whose position is in \`${holder}\``, async () => {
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
        reset({ seed = 0 } = {}) { return { observation: [${holder}.at = seed % 99] } }
        step() { log('s'); return { observation: [++${holder}.at], reward: 0, terminated: false, truncated: false } }
      }`,
    )
    assert.deepEqual((await tryBeforeSurvey(file, {})).problems, [])
    const checked = readFileSync(`${file}.log`, 'utf8')
    assert.equal((await surveyModule(file, {}, { instances: 8, depth: 'brief' })).differs, differs)
    // No second import, and only the 20 steps of two instances side by side.
    if (differs === null) assert.equal(readFileSync(`${file}.log`, 'utf8'), checked + 's'.repeat(40))
  })
