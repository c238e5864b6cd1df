/** Optimiser steps in which the policy has another learning rate than the value head. Layers that both share count as the policy's. */
import type { Arena, EngineNetwork } from '../../../engines/engine.ts'

/** Of the scheduled rate, for the log standard deviation: it is one parameter for each action, and has far to go in few updates. */
const LOG_STD_RATE = 2

export class PolicyRate {
  readonly #parameters: Arena
  readonly #before: Arena
  /** The factor of each parameter whose rate is fixed; 0 for the policy's. */
  readonly #fixed: Arena

  constructor(network: EngineNetwork, parameters: Arena) {
    const fixed = new Float32Array(network.parameterCount)
    for (const { name, offset, length } of network.slices)
      fixed.fill(name === 'logStd' ? LOG_STD_RATE : Number(name.startsWith('value/')), offset, offset + length)
    this.#parameters = parameters
    this.#before = network.allocate()
    this.#fixed = network.allocate()
    network.write(this.#fixed, fixed)
  }

  /** Scales what `step` changes of the policy by `factor`, and returns its answer. */
  scaled(factor: number, step: () => boolean): boolean {
    this.#before.data.set(this.#parameters.data)
    if (!step()) return false
    const [now, before, fixed] = [this.#parameters.data, this.#before.data, this.#fixed.data]
    for (let i = 0; i < now.length; i++) now[i] = before[i]! + (fixed[i] || factor) * (now[i]! - before[i]!)
    return true
  }
}
