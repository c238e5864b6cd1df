/**
 * Forward passes of large networks in a program's own thread, on the kernels that learners use: a camera's picture takes plain TypeScript too long. Small
 * networks, and models of one's own, need no engine.
 */
import { createEngine } from '../../../engines/create.ts'
import type { Pass } from '../../../policies/trained-policy.ts'
import type { PolicyFile } from '../../../ports/policy.ts'
import { LARGE_NETWORK_PARAMETERS } from './limits.ts'

export class QuickPass {
  readonly #ready: () => void
  #asked = false
  #passOf: ((parameters: Float32Array) => Pass) | null = null

  /** `ready`: called when there is one where there was none. */
  constructor(ready: () => void) {
    this.#ready = ready
  }

  /** Undefined while there is none, which is for good where none is needed. All policies of one run share it: the newest has it. */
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
      // Plain TypeScript goes on.
      () => undefined,
    )
    return undefined
  }
}
