import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'

const source = (path: string) => JSON.stringify(new URL(`../../src/${path}`, import.meta.url).href)

/** Compiles the kernels and collects garbage in a Node that calls its V8 `version` and its processor `arch`. */
function onV8(version: string, arch = 'x64') {
  const script = `
    import v8 from 'node:v8'
    import { syncBuiltinESMExports } from 'node:module'
    import { setTimeout as sleep } from 'node:timers/promises'
    Object.defineProperty(process.versions, 'v8', { value: '${version}' })
    Object.defineProperty(process, 'arch', { value: '${arch}' })
    const flags = []
    v8.setFlagsFromString = (flag) => flags.push(flag)
    syncBuiltinESMExports()
    const { createWasmEngine } = await import(${source('engines/wasm/wasm.ts')})
    const { Garbage, markSeldom } = await import(${source('util/garbage.ts')})
    createWasmEngine({ deterministic: true })
    markSeldom()
    const dropped = new WeakRef({})
    for (let i = 0; i < 500 && dropped.deref() !== undefined; i++) {
      new Garbage(1, { all: true }).add(1)
      await sleep(10)
    }
    console.log(JSON.stringify({ flags, collected: dropped.deref() === undefined }))`
  return JSON.parse(execFileSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' }))
}

test('a V8 that was not tried gets no flag, and the kernels and garbage collection work on it', () => {
  assert.deepEqual(onV8('14.7.1.1-node.1'), { flags: [], collected: true })
})

test('from V8 14 on a mask chooses the optimising compiler, and neither inlining nor the baseline compiler is turned off', () => {
  const { flags } = onV8('14.1.146.11-node.25')
  assert.ok(flags.includes('--experimental-wasm-revectorize'))
  const first = flags.filter((flag: string) => /inlining|liftoff|tier-mask/.test(flag))
  assert.deepEqual([...new Set(first)], ['--wasm-tier-mask-for-testing=-1', '--wasm-tier-mask-for-testing=0'])
})

test('V8 for Arm does not get the flag that only V8 for x86 knows', () => {
  const { flags } = onV8('13.6.233.10-node.27', 'arm64')
  assert.ok(flags.includes('--no-liftoff'))
  assert.doesNotMatch(String(flags), /revectorize/)
})
