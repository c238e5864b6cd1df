import assert from 'node:assert/strict'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { temporaryFolder } from '../../src/util/temporary-folder.ts'
import { scratchFolder } from '../support/scratch.ts'

const folder = scratchFolder()

test('an unusable temporary folder gives way to the next, or to one sentence', () => {
  const missing = join(folder, 'missing')
  assert.equal(dirname(temporaryFolder([missing, folder])), folder)
  assert.throws(() => temporaryFolder([missing]), { code: 'temporary_folder', message: /missing \(ENOENT\); set (TMPDIR|TEMP) to/ })
})
