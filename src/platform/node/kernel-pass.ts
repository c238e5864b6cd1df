/** Lets a large policy act on the kernels that are fastest on this machine, of those that give the same results on all. */
import { createWasmEngine, type WasmEngine } from '../../engines/wasm/wasm.ts'
import { needsKernels, passesOn } from '../../policies/large-pass.ts'
import type { Pass } from '../../policies/trained-policy.ts'
import type { PolicyFile } from '../../ports/policy.ts'

/** Null if this machine cannot run the kernels. */
let engine: WasmEngine | null | undefined

/** Undefined if the network stays on plain TypeScript. */
export function kernelPasses(file: PolicyFile): ReturnType<typeof passesOn> | undefined {
  return needsKernels(file) && startedEngine() ? passesOn(engine!, file) : undefined
}

export function kernelPass(file: PolicyFile): Pass | undefined {
  return kernelPasses(file)?.(file.parameters)
}

function startedEngine(): WasmEngine | null {
  try {
    if (engine === undefined) engine = createWasmEngine({ deterministic: true })
  } catch {
    // For example under `ulimit -v`. The policy gives the same actions in plain TypeScript.
    engine = null
  }
  return engine
}
