/** Compiles an empty module as kernels are compiled, again and again, while V8 optimises another module, Node's type stripper, in the background. */
import { readFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { compileEagerly } from '../../src/engines/wasm/kernels/compile.ts'

const read = (path: string) => readFileSync(new URL(`../../src/${path}`, import.meta.url))
const empty = Uint8Array.from(read('engines/wasm/kernels/kernels-wide.wasm').subarray(0, 8))
for (let round = 0; round < 30; round++) {
  stripTypeScriptTypes(String(read('learn/learner.ts')))
  for (let i = 0; i < 500; i++) compileEagerly(empty, true)
}
