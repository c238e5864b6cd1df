/** Gives the policy a different learning rate from the value head's within one optimiser step. Shared layers count as the policy's. */
import type { Arena, EngineNetwork } from '../../../engines/engine.ts'

/**
 * The part of the network to which a parameter belongs. VALUE is 0 because the padding between parameters in the engine's buffer (arena)
 * reads as 0, and must stay unscaled like the value head.
 */
const [VALUE, POLICY, LOG_STD] = [0, 1, 2]

export class PolicyRate {
  readonly #parameters: Arena
  readonly #before: Arena
  readonly #logStdRate: number
  /** The owner (VALUE, POLICY or LOG_STD) of each parameter slice. */
  readonly #owners: readonly number[]
  readonly #rateFactors: Float64Array | undefined
  /** The ranges of the arena whose updates are scaled. */
  readonly #ranges: { readonly owner: number; readonly from: number; to: number }[] = []

  constructor(network: EngineNetwork, parameters: Arena, logStdRate: number) {
    this.#logStdRate = logStdRate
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

  /**
   * Runs `step`, and scales its change to the policy by `warmth` (below 1 during the critic's warm-up). If `adapted` is not null, the
   * change is also scaled by that factor, or by `logStdRate` for the log standard deviation. Returns the result of `step`.
   */
  scaled(adapted: number | null, warmth: number, step: () => boolean): boolean {
    const factorOf = (owner: number) =>
      owner === VALUE ? 1 : warmth * (adapted === null ? 1 : owner === LOG_STD ? this.#logStdRate : adapted)
    if (this.#rateFactors !== undefined) {
      this.#rateFactors.set(this.#owners.map(factorOf))
      const isTaken = step()
      this.#rateFactors.fill(1)
      return isTaken
    }
    this.#before.data.set(this.#parameters.data)
    if (!step()) return false
    const [now, before] = [this.#parameters.data, this.#before.data]
    for (const { owner, from, to } of this.#ranges) scaleChange(now, before, from, to, factorOf(owner))
    return true
  }
}

function scaleChange(now: Float32Array, before: Float32Array, from: number, to: number, factor: number): void {
  for (let i = from; i < to; i++) {
    const old = before[i]!
    now[i] = old + factor * (now[i]! - old)
  }
}
