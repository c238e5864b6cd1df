/** Lets a large policy act on the WebAssembly kernels, in the user program's own thread. Plain TypeScript is too slow for image observations. */
import type { Engine } from '../engines/engine.ts'
import { actingPart } from '../engines/layout/layout.ts'
import type { PolicyFile } from '../ports/policy.ts'
import type { Pass } from './trained-policy.ts'

/** Above this many parameters, or with a convolution, a pass in plain TypeScript takes several times as long. */
const LARGE_NETWORK_PARAMETERS = 50_000

const unused = new FinalizationRegistry<{ dispose(): void }>((network) => network.dispose())

/** The kernels run no custom model, and take no more rows of a Sequence than training had. */
export function needsKernels({ facts: { network, graph, sequences }, parameters }: PolicyFile): boolean {
  if (network.own !== undefined || graph !== undefined || sequences !== undefined) return false
  const layers = [network.torso, ...[...(network.parts ?? []), ...network.heads].map(({ layers }) => layers)].flat()
  return parameters.length >= LARGE_NETWORK_PARAMETERS || layers.some(({ kind }) => kind === 'conv')
}

/** A function that makes a pass for given parameters. All its passes share one parameter buffer, which holds those of the latest call. */
export function passesOn(engine: Pick<Engine, 'build'>, { facts: { network } }: PolicyFile): (parameters: Float32Array) => Pass {
  const built = engine.build(actingPart(network), 1)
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
