/**
 * Walk to the side that a sign shows: 4 steps of -0.01, then 1 at the right door and -1 at the wrong one. Best: 0.97; random: -0.14. Rewards are `scale`
 * times as large.
 */
import type { Environment } from '../../../src/envs/types.ts'
import { chance } from './chance.ts'

export const id = 'Sign-v0'
export const maxEpisodeSteps = 50

export function make({ scale = 1 }: { readonly scale?: number } = {}): Environment {
  let random = chance(0)
  let cell = 4
  let door = 0
  const look = () => Float32Array.of(cell, door)
  return {
    observationSpace: { kind: 'box', shape: [2], low: Float32Array.of(0, 0), high: Float32Array.of(8, 8) },
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed } = {}) {
      if (seed !== undefined) random = chance(seed)
      cell = 4
      door = random() < 0.5 ? 0 : 8
      return { observation: look(), info: {} }
    },
    step(action) {
      cell += action === 0 ? -1 : 1
      const terminated = cell === 0 || cell === 8
      const reward = scale * (terminated ? (cell === door ? 1 : -1) : -0.01)
      return { observation: look(), reward, terminated, truncated: false, info: {} }
    },
    close() {},
  }
}
