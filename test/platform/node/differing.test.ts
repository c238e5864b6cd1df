/** What counts as proof that a peer's environment differs, beside the sample itself. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { listedDifference } from '../../../src/envs/identity/files/difference.ts'
import { readsDate } from '../../../src/envs/loading/dated.ts'
import { lackedFolders, UNCOPIED_VARIABLE } from '../../../src/envs/loading/listed-folders.ts'
import { scratchFolder } from '../../support/scratch.ts'

test('a source reads the date if it takes a day from the clock, and not if it times or stamps its work', () => {
  const file = join(scratchFolder(), 'env.py')
  const reads = (source: string) => {
    writeFileSync(file, source)
    return readsDate([file])
  }
  const dated = [
    'date.today().weekday()',
    'datetime.now(UTC).day',
    'datetime.now().strftime("%Y-%m-%d")',
    'int(time.time()) // 86400',
    'new Date().toISOString().slice(0, 10)',
  ]
  const others = ['time.time() - began', 'datetime.now().strftime("%d-%H%M")', 'log(new Date().toISOString())', 'time.localtime(0)']
  assert.deepEqual([...dated, ...others].filter(reads), dated)
})

test('listed files differ within a folder that both peers have, and a folder elsewhere is no difference', () => {
  const run = [['days/0.txt', 'a'] as const, ['days/1.txt', 'b'] as const]
  assert.deepEqual(listedDifference(run, [['days/0.txt', 'c']]), { changed: ['days/0.txt'], missing: ['days/1.txt'], extra: [] })
  for (const here of [[], [['mounted/*', 'd'] as const]])
    assert.deepEqual(listedDifference(run, here), { changed: [], missing: [], extra: [] })
})

test('a host lacks an uncopied folder unless its environment lists one outside the copy', () => {
  const [folder, mounted] = [scratchFolder(), scratchFolder()]
  const place = join(folder, 'days')
  mkdirSync(place)
  const lacked = (listed: string[]) =>
    lackedFolders(() => ({ named: join(folder, 'env.py'), folder, modules: [], opened: [], listed }), {
      [UNCOPIED_VARIABLE]: JSON.stringify([place]),
    })
  writeFileSync(join(place, '0.txt'), '')
  for (const listed of [[place], [], [mounted]]) assert.deepEqual(lacked(listed), [place])
  writeFileSync(join(mounted, '0.txt'), '')
  assert.deepEqual(lacked([mounted]), [])
})
