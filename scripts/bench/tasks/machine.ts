/** A machine produces less as it wears. Maintenance costs at once and pays over hundreds of steps, in episodes of 5,000. */
import type { Environment } from '../../../src/envs/contract/types.ts'
import { chance } from './chance.ts'

export const maxEpisodeSteps = 5_000

/** Mean wear of a step, at a load of 1. */
const WEAR = 0.002
/** Share of the wear that one step of maintenance removes, and its cost. */
const REPAIRED = 0.05
const COST = 2

export const idle = 0

export function heuristic([wear]: Float32Array): number {
  return wear! > 0.28 ? 1 : 0
}

export function make(): Environment {
  let random = chance(0)
  let [wear, load] = [0, 1]
  const observe = (): Float32Array => Float32Array.of(wear, load)
  return {
    observationSpace: { kind: 'box', shape: [2], low: Float32Array.of(0, 0), high: Float32Array.of(1, 2) },
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed } = {}) {
      if (seed !== undefined) random = chance(seed)
      ;[wear, load] = [0.5 * random(), 1]
      return { observation: observe(), info: {} }
    },
    step(action) {
      const reward = load * (1 - wear) - COST * Number(action)
      wear = Math.min(1, wear * (1 - REPAIRED * Number(action)) + 2 * WEAR * load * random())
      load = 0.5 + random()
      return { observation: observe(), reward, terminated: false, truncated: false, info: {} }
    },
    close() {},
  }
}
