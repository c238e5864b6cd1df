/**
 * Runs the forward pass of a large network on the WebAssembly kernels, in the user program's own thread. Plain TypeScript is too slow for
 * image observations. Small networks and custom networks do not use this.
 */
import { createEngine } from '../../../engines/create.ts'
import type { Pass } from '../../../policies/trained-policy.ts'
import type { PolicyFile } from '../../../ports/policy.ts'
import { LARGE_NETWORK_PARAMETERS } from './limits.ts'

export class QuickPass {
  readonly #ready: () => void
  #asked = false
  #passOf: ((parameters: Float32Array) => Pass) | null = null

  /** `ready` is called when the fast pass has become available. */
  constructor(ready: () => void) {
    this.#ready = ready
  }

  /**
   * Returns the fast pass, or undefined while it is loading or if the network does not need it. All policies of a run share one parameter
   * buffer, which holds the parameters of the latest call.
   */
  of({ facts: { network }, parameters }: PolicyFile): Pass | undefined {
    if (this.#passOf !== null) return this.#passOf(parameters)
    if (this.#asked || network.own !== undefined || parameters.length < LARGE_NETWORK_PARAMETERS) return undefined
    this.#asked = true
    createEngine('wasm', { deterministic: true }).then(
      (engine) => {
        const built = engine.build(network, 1)
        const arena = built.allocate()
        this.#passOf = (newest) => {
          built.write(arena, newest)
          const memory = new Float32Array(network.memory ?? 0)
          const remembered = network.memory === undefined ? null : { states: memory, after: memory }
          return {
            run: (observation) => built.forward(arena, observation, 1, remembered),
            output: (name) => (built.outputs.some((output) => output.name === name) ? built.output(name) : null),
            memory,
          }
        }
        this.#ready()
      },
      // If the engine cannot be loaded, the policy stays on plain TypeScript.
      () => undefined,
    )
    return undefined
  }
}
