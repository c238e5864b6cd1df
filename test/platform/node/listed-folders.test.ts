/** Which files count because an environment lists their folder. */
import assert from 'node:assert/strict'
import { mkdirSync, realpathSync, truncateSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { LISTED_BYTES_MAX } from '../../../src/envs/identity/files/limits.ts'
import { listedFolders, tooLargeText } from '../../../src/envs/loading/listed-folders.ts'
import { usedFilesOf } from '../../../src/envs/loading/used-files.ts'
import { scratchFolder } from '../../support/scratch.ts'

const NONE = { include: [], exclude: [] }

/** Writes a module whose reset runs `code` in its own folder, beside `files`, and watches that module. */
function watched(code: string, files: readonly string[]) {
  const folder = realpathSync(scratchFolder())
  for (const name of files) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), name)
    utimesSync(join(folder, name), 1, 1)
  }
  const module = `import fs from 'node:fs'
const at = (name) => import.meta.dirname + '/' + name
export const make = () => ({
  observationSpace: { kind: 'discrete', n: 2 }, actionSpace: { kind: 'discrete', n: 2 },
  reset() { ${code}; return { observation: 0 } },
  step: () => ({ observation: 0, reward: 0, terminated: true, truncated: false }),
})`
  writeFileSync(join(folder, 'env.mjs'), module)
  return { folder, used: usedFilesOf(join(folder, 'env.mjs'), false)({})! }
}

test('a listed folder counts whole, unless the environment writes in it or the user has decided about it', () => {
  const code = `fs.readFileSync(at('days/' + fs.readdirSync(at('days'))[0])); fs.globSync(at('maps/*.txt')); fs.readdirSync(at('.git'))
    fs.readdirSync(at('out')); fs.writeFileSync(at('out/new'), ''); fs.readdirSync(at('later'))`
  const files = ['days/0', 'days/1', 'days/more/2', 'maps/a.txt', 'out/old', 'later/log', 'unlisted/x', '.git/HEAD']
  const { folder, used } = watched(code, files)
  // As a step or native code would.
  utimesSync(join(folder, 'later/log'), new Date(), new Date())
  const found = listedFolders(used, NONE)
  assert.deepEqual([...found.paths.keys()], ['days/0', 'days/1', 'days/more/2', 'maps/a.txt'])
  assert.deepEqual(found.read, ['days/0', 'days/1', 'days/more/2'])
  assert.deepEqual([...listedFolders(used, { include: [], exclude: ['days/more'] }, ['maps']).paths.keys()], ['days/0', 'days/1'])
})

test("of the environment's own folder, only files like those it read count", () => {
  const { used } = watched("fs.readdirSync(at('.')); fs.readFileSync(at('a.csv'))", ['a.csv', 'b.csv', 'train.log', 'old/c.csv'])
  assert.deepEqual(listedFolders(used, NONE).read, ['a.csv', 'b.csv'])
})

test('a folder beyond the limit is named, with both flags', () => {
  const { folder, used } = watched("fs.readdirSync(at('data'))", ['data/sparse'])
  truncateSync(join(folder, 'data/sparse'), LISTED_BYTES_MAX + 1)
  utimesSync(join(folder, 'data/sparse'), 1, 1)
  const { paths, tooLarge } = listedFolders(used, NONE)
  assert.deepEqual([paths.size, tooLarge], [0, [join(folder, 'data')]])
  assert.match(tooLargeText(tooLarge[0]!), /lists the folder \S*data, .*--include \S*data .*--exclude \S*data /)
  assert.deepEqual(listedFolders(used, { include: ['data'], exclude: [] }).tooLarge, [])
})
