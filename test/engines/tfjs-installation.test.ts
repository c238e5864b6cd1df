import assert from 'node:assert/strict'
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { loadBackend } from '../../src/engines/tfjs/backend.ts'
import { loadNative } from '../../src/engines/tfjs/native.ts'
import { nativePackages, searchBeside, searchedFolders } from '../../src/util/tensorflow-installation.ts'
import { scratchFolder } from '../support/scratch.ts'

/** A package that cannot be loaded; returns its folder. */
function install(folder: string, name: string, version = '4.22.0'): string {
  const place = join(folder, 'node_modules/@tensorflow', name)
  mkdirSync(place, { recursive: true })
  writeFileSync(join(place, 'package.json'), JSON.stringify({ version }))
  writeFileSync(join(place, 'index.js'), 'throw new Error("libtensorflow.so.2: no such file.\\nA second line")')
  return place
}

test('the GPU package comes first, then by place: above the network module, in the working folder, global', (context) => {
  const root = realpathSync(scratchFolder())
  const [lib, bin] = process.platform === 'win32' ? ['', ''] : ['lib', 'bin']
  const places = ['project', 'work', join('prefix', lib), join('system', lib)].map((folder) => join(root, folder))
  const expected = [install(places[3]!, 'tfjs-node-gpu'), ...places.map((folder) => install(folder, 'tfjs-node'))]
  context.mock.method(process, 'cwd', () => places[1])
  searchBeside(join(root, 'project/models/model.ts'))
  const found = nativePackages(searchedFolders({ PATH: join(root, 'system', bin), npm_config_prefix: join(root, 'prefix') }))
  assert.deepEqual(
    found.filter((folder) => folder.startsWith(root)),
    expected,
  )
})

test('each package that fails is reported with its cause', async () => {
  const folders = [install(scratchFolder(), 'tfjs-node-gpu'), install(scratchFolder(), 'tfjs-node', '3.21.1')]
  assert.deepEqual(loadNative((await loadBackend('cpu')).tf, folders), {
    operations: null,
    failures: [
      `${folders[0]} cannot be loaded (libtensorflow.so.2: no such file)`,
      `${folders[1]} cannot be loaded (its version 3.21.1 does not match TensorFlow.js 4.22.0)`,
    ],
  })
})
