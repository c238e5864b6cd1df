/**
 * The kernels for a large policy in a browser. The build makes one file of this module, with the compiled kernels inside, so that neither a
 * user's bundler nor a web server has to find a .wasm file. Node cannot import this source, and uses policy-node.ts.
 */
import bytes from './engines/wasm/kernels/kernels-deterministic.wasm' with { type: 'bytes' }
import type { KernelExports, Kernels } from './engines/wasm/kernels/load.ts'
import { createMemory, Heap } from './engines/wasm/kernels/memory.ts'
import { KernelNetwork } from './engines/wasm/network.ts'
import { passesOn } from './policies/large-pass.ts'
import type { Pass } from './policies/trained-policy.ts'
import type { PolicyFile } from './ports/policy.ts'

let started: Promise<{ readonly kernels: Kernels; readonly heap: Heap }> | undefined

/** Rejects in a browser without SIMD, and on a page whose content security policy forbids WebAssembly. */
export async function kernelPass(file: PolicyFile): Promise<Pass> {
  started ??= start()
  const { kernels, heap } = await started
  return passesOn({ build: (spec, rows) => new KernelNetwork(spec, rows, kernels, heap) }, file)(file.parameters)
}

async function start(): NonNullable<typeof started> {
  const memory = createMemory()
  const { module, instance } = await WebAssembly.instantiate(bytes, { env: { memory } })
  const exports = instance.exports as unknown as KernelExports
  return { kernels: { build: 'deterministic', memory, module, exports }, heap: new Heap(memory) }
}
