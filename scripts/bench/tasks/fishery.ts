/** A depleted fish stock regrows slowly. Fish that are spared pay about 100 steps later, and a collapse of the stock terminates the episode. */
import type { Environment } from '../../../src/envs/contract/types.ts'
import { chance } from './chance.ts'

export const maxEpisodeSteps = 1_000

/** Of logistic growth: the rate per step, and the stock in tonnes at which growth ends. */
const GROWTH = 0.01
const CAPACITY = 1_000
const COLLAPSE = 30
/** Share of the stock that is caught in a step, by action. */
const EFFORTS = [0, 0.005, 0.015, 0.04]

export const idle = 0

/** Holds the stock where it grows fastest. */
export function heuristic([stock]: Float32Array): number {
  return stock! > CAPACITY / 2 ? EFFORTS.length - 1 : 0
}

export function make(): Environment {
  let random = chance(0)
  let stock = 0
  return {
    observationSpace: { kind: 'box', shape: [1], low: Float32Array.of(0), high: Float32Array.of(2 * CAPACITY) },
    actionSpace: { kind: 'discrete', n: EFFORTS.length },
    reset({ seed } = {}) {
      if (seed !== undefined) random = chance(seed)
      stock = 50 + 250 * random()
      return { observation: Float32Array.of(stock), info: {} }
    },
    step(action) {
      const caught = EFFORTS[Number(action)]! * stock
      stock += 2 * random() * GROWTH * stock * (1 - stock / CAPACITY) - caught
      return { observation: Float32Array.of(stock), reward: caught, terminated: stock < COLLAPSE, truncated: false, info: {} }
    },
    close() {},
  }
}
