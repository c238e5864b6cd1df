/** Lets a large policy act on the WebAssembly kernels, in the user program's own thread. Plain TypeScript is too slow for image observations. */
import { actingPart } from '../../engines/layout/layout.ts'
import { createWasmEngine, type WasmEngine } from '../../engines/wasm/wasm.ts'
import type { Pass } from '../../policies/trained-policy.ts'
import type { PolicyFile } from '../../ports/policy.ts'

/** Above this many parameters, or with a convolution, a pass in plain TypeScript takes several times as long. */
const LARGE_NETWORK_PARAMETERS = 50_000

/** Null if this machine cannot run the kernels. The deterministic kernels give the same results on every machine. */
let engine: WasmEngine | null | undefined

const unused = new FinalizationRegistry<{ dispose(): void }>((network) => network.dispose())

/**
 * A function that makes a pass for given parameters, or undefined if the network stays on plain TypeScript. All its passes share one
 * parameter buffer, which holds the parameters of the latest call.
 */
export function kernelPasses(file: PolicyFile): ((parameters: Float32Array) => Pass) | undefined {
  if (!pays(file) || startedEngine() === null) return undefined
  const { network } = file.facts
  const built = engine!.build(actingPart(network), 1)
  const held = { built, arena: built.allocate(), outputs: new Set(built.outputs.map(({ name }) => name)) }
  unused.register(held, built)
  return (parameters) => {
    built.write(held.arena, parameters.subarray(0, built.parameterCount))
    const memory = new Float32Array(network.memory ?? 0)
    const remembered = network.memory === undefined ? null : { states: memory, after: memory }
    return {
      run: (observation) => held.built.forward(held.arena, observation, 1, remembered),
      output: (name) => (held.outputs.has(name) ? held.built.output(name) : null),
      memory,
    }
  }
}

export function kernelPass(file: PolicyFile): Pass | undefined {
  return kernelPasses(file)?.(file.parameters)
}

/** The kernels run no custom model, and take no more rows of a Sequence than training had. */
function pays({ facts: { network, graph, sequences }, parameters }: PolicyFile): boolean {
  if (network.own !== undefined || graph !== undefined || sequences !== undefined) return false
  const layers = [network.torso, ...[...(network.parts ?? []), ...network.heads].map(({ layers }) => layers)].flat()
  return parameters.length >= LARGE_NETWORK_PARAMETERS || layers.some(({ kind }) => kind === 'conv')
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
