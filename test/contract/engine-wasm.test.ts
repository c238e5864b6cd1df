/** The contract holds for every build of the kernels, so for whichever this machine chooses. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { BUILDS } from '../support/kernel-builds.ts'
import { engineContract } from './engine.ts'

for (const kernels of BUILDS) {
  engineContract(`wasm (${kernels})`, async () => ({ ...createWasmEngine({ deterministic: false, kernels }), name: `wasm (${kernels})` }))
}

test('the engine says whether it is deterministic', async () => {
  assert.equal((await createEngine('wasm', { deterministic: false })).name, 'wasm')
  assert.equal((await createEngine('wasm', { deterministic: true })).name, 'wasm deterministic')
})
