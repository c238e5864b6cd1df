/** Optimiser steps in which the policy has another learning rate than the value head. Layers that both share count as the policy's. */
import type { Arena, EngineNetwork } from '../../../engines/engine.ts'

/** Of the scheduled rate, for the log standard deviation: it is one parameter for each action, and has far to go in few updates. */
const LOG_STD_RATE = 2

/** What a parameter belongs to. */
const [POLICY, VALUE, LOG_STD] = [0, 1, 2]

export class PolicyRate {
  readonly #parameters: Arena
  readonly #before: Arena
  readonly #owners: Arena

  constructor(network: EngineNetwork, parameters: Arena) {
    const owners = new Float32Array(network.parameterCount)
    for (const { name, offset, length } of network.slices)
      owners.fill(name === 'logStd' ? LOG_STD : name.startsWith('value/') ? VALUE : POLICY, offset, offset + length)
    this.#parameters = parameters
    this.#before = network.allocate()
    this.#owners = network.allocate()
    network.write(this.#owners, owners)
  }

  /** Scales what `step` changes of the policy by `warmth` and an `adapted` factor (null: none), and returns its answer. */
  scaled(adapted: number | null, warmth: number, step: () => boolean): boolean {
    const factors = [warmth * (adapted ?? 1), 1, warmth * (adapted === null ? 1 : LOG_STD_RATE)]
    this.#before.data.set(this.#parameters.data)
    if (!step()) return false
    const [now, before, owners] = [this.#parameters.data, this.#before.data, this.#owners.data]
    for (let i = 0; i < now.length; i++) now[i] = before[i]! + factors[owners[i]!]! * (now[i]! - before[i]!)
    return true
  }
}
