/** stock.py in TypeScript: orders are paid at once and arrive twelve days later. Unmet demand is lost. */
import type { Environment } from '../../../src/envs/contract/types.ts'
import { chance } from './chance.ts'

export const maxEpisodeSteps = 365

const LEAD = 12
const CAPACITY = 1_000
const MEAN_DEMAND = 5

/** Poisson, by Knuth's method. */
function demand(random: () => number): number {
  let count = 0
  for (let product = random(); product > Math.exp(-MEAN_DEMAND); product *= random()) count++
  return count
}

export function make(): Environment {
  let random = chance(0)
  /** The stock, then the orders from the oldest on. */
  const state = new Float32Array(LEAD + 1)
  return {
    observationSpace: { kind: 'box', shape: [LEAD + 1], low: state.map(() => 0), high: state.map(() => CAPACITY) },
    actionSpace: { kind: 'discrete', n: 11 },
    reset({ seed } = {}) {
      if (seed !== undefined) random = chance(seed)
      state.fill(MEAN_DEMAND)
      state[0] = 20
      return { observation: state.slice(), info: {} }
    },
    step(action) {
      const stock = Math.min(CAPACITY, state[0]! + state[1]!)
      const sold = Math.min(stock, demand(random))
      state.copyWithin(1, 2)
      state[LEAD] = Number(action)
      state[0] = stock - sold
      const reward = 10 * sold - 8 * Number(action) - 0.05 * state[0]
      return { observation: state.slice(), reward, terminated: false, truncated: false, info: {} }
    },
    close() {},
  }
}
