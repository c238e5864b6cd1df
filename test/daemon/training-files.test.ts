/** Files that native code first writes during training are found by looking at them around a further instance's work. */
import assert from 'node:assert/strict'
import { appendFileSync, realpathSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { TrainingFiles } from '../../src/daemon/files/training-files.ts'
import { scratchFolder } from '../support/scratch.ts'

test('a log that appears during training is found once a further instance has emptied it, and not if that only appends', async (context) => {
  const [folder, before] = [realpathSync(scratchFolder()), process.cwd()]
  process.chdir(folder)
  context.after(() => process.chdir(before))
  const [files, log] = [new TrainingFiles(), join(folder, 'episodes.csv')]
  files.find('./shop.mjs', {}, [{ file: join(folder, 'shop.mjs'), version: '1' }])
  writeFileSync(log, 'training\n'.repeat(10))
  await files.around(async () => appendFileSync(log, 'evaluation\n'))
  assert.equal(files.emptied, null)
  await files.around(async () => writeFileSync(log, 'evaluation\n'))
  assert.equal(files.emptied, log)
})
