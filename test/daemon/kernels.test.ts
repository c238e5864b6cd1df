import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { test } from 'node:test'
import { kernelsInUse } from '../../src/daemon/kernels.ts'
import { ADDON_FILE } from '../../src/engines/wasm/kernels/native.ts'

test('the kernels are named, with what keeps the native ones from running', () => {
  assert.deepEqual(kernelsInUse('avx2', null, false), { build: 'avx2', native: true, fixable: false, summary: 'native (AVX2)' })
  assert.match(kernelsInUse('wide', 'not compiled', false).summary, /^WebAssembly \(wide.*install gcc and run npm run build$/)
  assert.deepEqual([kernelsInUse('wide', 'not in package', false).fixable, kernelsInUse('wide', 'cpu', false).fixable], [true, false])
  assert.match(kernelsInUse('wide', null, true).summary, /--deterministic excludes/)
  assert.match(kernelsInUse('relaxed', 'platform', true).summary, /Linux on x86-64/)
})

test('an addon that Node forbids is told from one that is missing', { skip: !existsSync(ADDON_FILE) && 'needs the addon' }, () => {
  const module = new URL('../../src/engines/wasm/kernels/native.ts', import.meta.url)
  const code = `console.log((await import(${JSON.stringify(module)})).nativeObstacle())`
  assert.equal(execFileSync(process.execPath, ['--no-addons', '--input-type=module', '-e', code], { encoding: 'utf8' }), 'forbidden\n')
})
