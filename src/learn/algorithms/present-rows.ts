/**
 * The last forward pass of an actor-critic network, narrowed to the rows of agents that were present. (In a multi-agent environment, an
 * agent keeps its row while it takes no part in the episode.) A loss can treat it like a network whose batch has only those rows. `spread`
 * then copies the gradients to where the network's backward pass reads them, with zeros for absent agents.
 */
import type { EngineNetwork } from '../../engines/engine.ts'
import { type Actions, type Outputs, type PolicyHead, Scratch } from '../networks/heads/head.ts'

export class PresentRows implements Outputs {
  /** A policy head that works on the narrowed outputs. */
  readonly policy: PolicyHead
  readonly #network: EngineNetwork
  /** Buffers for each head's narrowed output and gradient. Outputs without rows, such as `logStd`, use the network's own buffers. */
  readonly #heads = new Map<string, { readonly size: number; readonly output: Scratch; readonly gradient: Scratch }>()
  #rows: readonly number[] = []

  constructor(network: EngineNetwork, policy: PolicyHead) {
    this.#network = network
    for (const { name, kind, size } of network.outputs) {
      if (kind === 'head') this.#heads.set(name, { size, output: new Scratch(), gradient: new Scratch() })
    }
    this.policy = policy.on(this)
  }

  /** Narrows the last forward pass to the rows whose flag in `absent` [n] is 0, and returns their number. */
  narrow(absent: Uint8Array): number {
    this.#rows = [...absent.keys()].filter((row) => absent[row] === 0)
    for (const [name, { size }] of this.#heads) this.output(name).set(this.of(this.#network.output(name), size))
    return this.#rows.length
  }

  /** A copy of the present rows of `values` [n, width]. */
  of<T extends Actions>(values: T, width = 1): T {
    const narrowed = values.slice(0, this.#rows.length * width) as T
    for (const [to, from] of this.#rows.entries()) for (let k = 0; k < width; k++) narrowed[to * width + k] = values[from * width + k]!
    return narrowed
  }

  output(name: string): Float32Array {
    const head = this.#heads.get(name)
    return head?.output.first(this.#rows.length * head.size) ?? this.#network.output(name)
  }

  outputGradient(name: string): Float32Array {
    const head = this.#heads.get(name)
    return head?.gradient.first(this.#rows.length * head.size) ?? this.#network.outputGradient(name)
  }

  /** Writes the narrowed gradients back to the network's output gradients. They are all zero if no agent was present. */
  spread(): void {
    for (const { name } of this.#network.outputs) {
      const head = this.#heads.get(name)
      if (head === undefined && this.#rows.length > 0) continue
      const gradient = this.#network.outputGradient(name).fill(0)
      if (head === undefined) continue
      const { size } = head
      const narrowed = this.outputGradient(name)
      for (const [from, to] of this.#rows.entries()) for (let k = 0; k < size; k++) gradient[to * size + k] = narrowed[from * size + k]!
    }
  }
}
