/** A price that reverts to its mean. The agent sees a window of prices and its positions, is short, flat or long, and pays a fee for each unit traded. */
import type { Environment } from '../../../src/envs/contract/types.ts'
import { chance } from './chance.ts'

export const maxEpisodeSteps = 200

const WINDOW = 16
const MEAN = 100
const REVERSION = 0.1
const FEE = 0.3
/** How far from the mean the heuristic trades. */
const BAND = 1

export function heuristic(observation: Float32Array): number {
  const gap = observation.at(-2)! - MEAN
  return 1 + (Math.abs(gap) > BAND ? -Math.sign(gap) : observation.at(-1)!)
}

export function make(): Environment {
  let random = chance(0)
  const window = new Float32Array(2 * WINDOW)
  const advance = (position: number): number => {
    const [price, before] = [window.at(-2)!, window.at(-1)!]
    const change = REVERSION * (MEAN - price) + 2 * (random() + random() + random() - 1.5)
    window.copyWithin(0, 2).set([price + change, position], window.length - 2)
    return position * change - FEE * Math.abs(position - before)
  }
  return {
    observationSpace: { kind: 'box', shape: [WINDOW, 2], low: window.map(() => -Infinity), high: window.map(() => Infinity) },
    actionSpace: { kind: 'discrete', n: 3 },
    reset({ seed } = {}) {
      if (seed !== undefined) random = chance(seed)
      window.fill(MEAN)
      for (let i = 0; i < WINDOW; i++) advance(0)
      return { observation: window.slice(), info: {} }
    },
    step: (action) => ({ reward: advance(Number(action) - 1), observation: window.slice(), terminated: false, truncated: false, info: {} }),
    close() {},
  }
}
