/**
 * Browser substitute for the kernel loader. The compiled kernels are fetched before training starts, from the daemon that served the page.
 */

import type { KernelBuild, KernelExports, Kernels } from '../../../engines/wasm/kernels/load.ts'
import { GrapevineError } from '../../../util/errors.ts'

/**
 * The builds of the WebAssembly kernels that a tab can use. The `wide` build, which is tuned for wider vector instructions, is left out
 * because it needs V8 flags that a page cannot set.
 */
const BUILDS = ['relaxed', 'deterministic'] as const
const modules = new Map<KernelBuild, WebAssembly.Module>()

/** Fetches and compiles the builds that this browser supports. Throws `no_simd` if it supports none. */
export async function fetchKernels(): Promise<void> {
  const load = async (build: KernelBuild) => {
    const bytes = await (await fetch(`/kernels-${build}.wasm`)).arrayBuffer()
    if (WebAssembly.validate(bytes)) modules.set(build, await WebAssembly.compile(bytes))
  }
  await Promise.all(BUILDS.map(load))
  if (modules.size === 0) {
    const what =
      'This browser has no WebAssembly with SIMD and threads, which learning needs; open the link in a current Chrome, Edge, Firefox or Safari.'
    throw new GrapevineError('no_simd', 'local', what)
  }
}

export function loadKernels(memory: WebAssembly.Memory, build: KernelBuild): Kernels | null {
  const module = modules.get(build)
  return module === undefined ? null : { build, memory, module, exports: instantiate(module, memory) }
}

export function instantiate(module: WebAssembly.Module, memory: WebAssembly.Memory): KernelExports {
  return new WebAssembly.Instance(module, { env: { memory } }).exports as unknown as KernelExports
}
