/** Optimiser steps in which the policy has another learning rate than the value head. Layers that both share count as the policy's. */
import type { Arena, EngineNetwork } from '../../../engines/engine.ts'

/** Of the scheduled rate, for the log standard deviation: it is one parameter for each action, and has far to go in few updates. */
const LOG_STD_RATE = 2

/** What a float of an arena belongs to. Padding is zero, and is left alone like the value head. */
const [VALUE, POLICY, LOG_STD] = [0, 1, 2]

export class PolicyRate {
  readonly #parameters: Arena
  readonly #before: Arena
  /** Of each slice. */
  readonly #owners: readonly number[]
  readonly #rateFactors: Float64Array | undefined
  /** Of the floats that are scaled. */
  readonly #ranges: { readonly owner: number; readonly from: number; to: number }[] = []

  constructor(network: EngineNetwork, parameters: Arena) {
    const owners = new Float32Array(network.parameterCount)
    this.#owners = network.slices.map(({ name }) => (name === 'logStd' ? LOG_STD : name.startsWith('value/') ? VALUE : POLICY))
    this.#rateFactors = network.rateFactors
    for (const [i, { offset, length }] of network.slices.entries()) owners.fill(this.#owners[i]!, offset, offset + length)
    this.#parameters = parameters
    this.#before = network.allocate()
    network.write(this.#before, owners)
    this.#before.data.forEach((owner, at) => {
      const last = this.#ranges.at(-1)
      if (last?.owner === owner && last.to === at) last.to++
      else if (owner !== VALUE) this.#ranges.push({ owner, from: at, to: at + 1 })
    })
  }

  /** Scales what `step` changes of the policy by `warmth` and an `adapted` factor (null: none), and returns its answer. */
  scaled(adapted: number | null, warmth: number, step: () => boolean): boolean {
    const factorOf = (owner: number) => (owner === VALUE ? 1 : warmth * (adapted === null ? 1 : owner === LOG_STD ? LOG_STD_RATE : adapted))
    if (this.#rateFactors !== undefined) {
      this.#rateFactors.set(this.#owners.map(factorOf))
      const isTaken = step()
      this.#rateFactors.fill(1)
      return isTaken
    }
    this.#before.data.set(this.#parameters.data)
    if (!step()) return false
    const [now, before] = [this.#parameters.data, this.#before.data]
    for (const { owner, from, to } of this.#ranges) {
      const factor = factorOf(owner)
      for (let i = from; i < to; i++) now[i] = before[i]! + factor * (now[i]! - before[i]!)
    }
    return true
  }
}
