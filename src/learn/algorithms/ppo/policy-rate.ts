/**
 * Gives the policy a different learning rate from the value head's within one optimiser step. Shared layers count as the policy's.
 *
 * A table is an observation with one row for each thing, such as a job, and all its rows pass through the same layers (docs/networks.md).
 * Each row may compute outputs of its own, which are added to those of the ordinary dense head. Two parts of such a network learn more
 * slowly than the rest of the policy: the dense head's weights for those outputs (BESIDE_ROWS), and the layer that reads the whole table as
 * a flat vector (FLAT_COPY).
 */
import type { EngineNetwork } from '../../../engines/engine.ts'
import type { DenseLayer } from '../../../engines/layout/layers.ts'
import { layout } from '../../../engines/layout/layout.ts'
import { flatCopySlices } from '../../networks/tables.ts'

/**
 * The part of the network to which a parameter belongs. VALUE is 0 because the padding between parameters in the engine's buffer (arena)
 * reads as 0, and must stay unscaled like the value head.
 */
const VALUE = 0
const POLICY = 1
const LOG_STD = 2
const BESIDE_ROWS = 3
const FLAT_COPY = 4

/**
 * If n rows of a table compute outputs of their own, the ordinary dense head learns those outputs at min(1, FULL_RATE_ROWS / n) times the
 * policy's rate. That head has separate weights for each row, which each get only 1 / n of the data. At the full rate, their noise would
 * drown what the rows' shared weights learn.
 */
const FULL_RATE_ROWS = 2

export class PolicyRate {
  readonly #network: EngineNetwork
  readonly #logStdRate: number
  readonly #besideRowsRate: number
  readonly #flatCopyRate: number
  /** The owner (VALUE, POLICY or LOG_STD) of each parameter slice. */
  readonly #owners: readonly number[]
  /** The ranges of the arena whose updates are scaled. */
  readonly #ranges: { readonly owner: number; readonly from: number; to: number }[] = []
  /** The arguments of `scale` that the network's rates were last set for. */
  #scaledBy: readonly [adapted: number | null, warmth: number] | null = null

  constructor(network: EngineNetwork, logStdRate: number, flatCopyRate = 1) {
    this.#flatCopyRate = flatCopyRate
    this.#logStdRate = logStdRate
    const owners = new Float32Array(network.parameterCount)
    this.#owners = network.slices.map(({ name }) => (name === 'logStd' ? LOG_STD : name.startsWith('value/') ? VALUE : POLICY))
    for (const [i, { offset, length }] of network.slices.entries()) owners.fill(this.#owners[i]!, offset, offset + length)
    for (const { offset, length } of flatCopySlices(network.spec)) owners.fill(FLAT_COPY, offset, offset + length)
    this.#besideRowsRate = Math.min(1, FULL_RATE_ROWS / markBesideRows(network, owners))
    this.#network = network
    const packed = network.allocate()
    network.write(packed, owners)
    packed.data.forEach((owner, at) => {
      const last = this.#ranges.at(-1)
      if (last?.owner === owner && last.to === at) last.to++
      else if (owner !== VALUE) this.#ranges.push({ owner, from: at, to: at + 1 })
    })
  }

  /**
   * Makes the network's optimiser steps scale their change of the policy's parameters by `warmth`, which is below 1 during the
   * critic's warm-up. `adapted` is the factor by which `adaptiveKl` adjusts the policy's learning rate, or null without `adaptiveKl`. If
   * `adapted` is not null, the change is also scaled by `adapted`, or by `logStdRate` for the log standard deviation.
   */
  scale(adapted: number | null, warmth: number): void {
    if (this.#scaledBy?.[0] === adapted && this.#scaledBy[1] === warmth) return
    this.#scaledBy = [adapted, warmth]
    const factorOf = (owner: number) => {
      if (owner === VALUE) return 1
      const usual = warmth * (adapted === null ? 1 : owner === LOG_STD ? this.#logStdRate : adapted)
      if (owner === FLAT_COPY) return usual * this.#flatCopyRate
      return owner === BESIDE_ROWS ? usual * this.#besideRowsRate : usual
    }
    const network = this.#network
    if (network.rateFactors) network.rateFactors.set(this.#owners.map(factorOf))
    else network.rateRanges = this.#ranges.map(({ owner, from, to }) => ({ from, to, factor: factorOf(owner) }))
  }
}

/**
 * Sets `owners` to BESIDE_ROWS for the last-layer weights of the outputs that a table's rows also compute. Returns the largest number of
 * rows that have outputs of their own.
 */
function markBesideRows({ spec }: EngineNetwork, owners: Float32Array): number {
  let most = 0
  for (const { layers, size: width, rows } of layout(spec).heads) {
    const { kernel, bias } = layers.at(-1) as DenseLayer
    for (const { start, count, stride, size } of rows) {
      most = Math.max(most, count)
      for (const { offset, length } of [kernel, bias])
        for (let at = offset + start; at < offset + length; at += width) owners.fill(BESIDE_ROWS, at, at + (count - 1) * stride + size)
    }
  }
  return most
}
