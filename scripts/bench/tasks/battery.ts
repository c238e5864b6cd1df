/** A battery buys and sells electricity for a week, in steps of 15 minutes. Energy that is bought at night pays about 48 steps later. */
import type { Environment } from '../../../src/envs/contract/types.ts'
import { chance } from './chance.ts'

const DAY = 96
export const maxEpisodeSteps = 7 * DAY

/** Share of the capacity that one step can move. */
const POWER = 1 / 24
/** Share of the price that is lost when selling. */
const LOSS = 0.15

export const idle = 0

/** Charges in the cheapest third of the day and discharges in the dearest. */
export function heuristic([, , sine]: Float32Array): number {
  return Math.abs(sine!) > 0.6 ? -Math.sign(sine!) : 0
}

export function make(): Environment {
  let random = chance(0)
  let [step, charge, price] = [0, 0, 0]
  const observe = (): Float32Array => {
    const angle = (2 * Math.PI * step) / DAY
    price = 50 + 20 * Math.sin(angle) + 10 * (random() - 0.5)
    return Float32Array.of(charge, price, Math.sin(angle), Math.cos(angle))
  }
  return {
    observationSpace: { kind: 'box', shape: [4], low: Float32Array.of(0, 0, -1, -1), high: Float32Array.of(1, 100, 1, 1) },
    actionSpace: { kind: 'box', shape: [1], low: Float32Array.of(-1), high: Float32Array.of(1) },
    reset({ seed } = {}) {
      if (seed !== undefined) random = chance(seed)
      ;[step, charge] = [DAY / 2, 0]
      return { observation: observe(), info: {} }
    },
    step(action) {
      const wanted = POWER * Math.max(-1, Math.min(1, (action as Float32Array)[0]!))
      const bought = Math.max(-charge, Math.min(1 - charge, wanted))
      const reward = -price * bought * (bought < 0 ? 1 - LOSS : 1)
      charge += bought
      step++
      return { observation: observe(), reward, terminated: false, truncated: false, info: {} }
    },
    close() {},
  }
}
