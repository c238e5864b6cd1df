/**
 * The deterministic engine gives the same bits whatever V8 makes of the kernels: baseline or optimised code, with and without AVX and fused
 * multiply-add, wide or narrow tiles, this Node or a newer one.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { otherNodes, without } from '../support/platforms.ts'

const script = join(import.meta.dirname, '../support/wasm-digest.ts')
const run = (node: string, flags: readonly string[]) =>
  JSON.parse(execFileSync(node, [...flags, script], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })) as {
    readonly kernels: string
    readonly digest: string
  }

const expected = run(process.execPath, [])

for (const flags of [
  ['--liftoff-only'],
  ['--no-enable-avx2'],
  ['--no-enable-avx'],
  ['--no-enable-fma3'],
  ['--no-wasm-loop-unrolling', '--no-wasm-loop-peeling'],
  ['--no-liftoff'],
]) {
  test(`the same bits with ${flags.join(' ')}`, () => {
    const found = run(process.execPath, flags)
    assert.equal(found.digest, expected.digest, `${found.kernels} kernels here, ${expected.kernels} without the flags`)
  })
}

test('the same bits on other Nodes', { skip: without('nodes') }, () => {
  for (const node of otherNodes()) {
    assert.equal(run(node, []).digest, expected.digest)
    assert.equal(run(node, ['--liftoff-only']).digest, expected.digest)
  }
})

test('compiling the kernels does not abort a V8 that is optimising another module', { skip: without('nodes') }, () => {
  const beside = join(import.meta.dirname, '../support/compile-beside.ts')
  for (const node of otherNodes()) assert.doesNotThrow(() => execFileSync(node, [beside], { stdio: 'pipe' }))
})

test('the wide build has no more functions than V8 14 optimises at once', () => {
  const bytes = readFileSync(join(import.meta.dirname, '../../src/engines/wasm/kernels/kernels-wide.wasm'))
  const FUNCTION_SECTION = 3
  let at = 8
  const number = (): number => (bytes[at]! < 128 ? bytes[at++]! : bytes[at++]! - 128 + 128 * number())
  while (number() !== FUNCTION_SECTION) at = number() + at
  number()
  assert.ok(number() <= 32)
})
