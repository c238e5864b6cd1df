/** A folder holds as many files as a reader can keep in mind. */
import assert from 'node:assert/strict'
import { globSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'

const MOST_FILES = 20
const BUILT = /\.wasm$|[\\/](built|__pycache__)[\\/]/

test('no folder under src holds more than 20 files directly', () => {
  const root = join(import.meta.dirname, '../..')
  const files = globSync('src/**/*', { cwd: root }).filter((path) => !BUILT.test(path) && statSync(join(root, path)).isFile())
  const folders = [...Map.groupBy(files, dirname)].map(([folder, inside]) => ({ folder, count: inside.length }))
  assert.ok(folders.length > 50, 'the folders were found')
  assert.deepEqual(
    folders.filter(({ count }) => count > MOST_FILES),
    [],
  )
})
