/**
 * Each of an episode's first 10 steps shows a sign, and the action that names it earns 1, which is paid 50 steps later. The observation
 * does not show what is owed, so a critic cannot carry a reward across the end of a fragment. Best: 10 an episode, random: 5.
 */
import type { Environment } from '../../../src/envs/contract/types.ts'
import { chance } from './chance.ts'

const SIGNS = 10
const DELAY_STEPS = 50
const EPISODE_STEPS = SIGNS + DELAY_STEPS

export function make(): Environment {
  let random = chance(0)
  let sign = 0
  let earned: number[] = []
  const look = () => {
    sign = earned.length < SIGNS ? Math.sign(random() - 0.5) : 0
    return Float32Array.of(sign, earned.length / EPISODE_STEPS)
  }
  return {
    observationSpace: { kind: 'box', shape: [2], low: Float32Array.of(-1, 0), high: Float32Array.of(1, 1) },
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed } = {}) {
      if (seed !== undefined) random = chance(seed)
      earned = []
      return { observation: look(), info: {} }
    },
    step(action) {
      earned.push(Number(sign === (action === 0 ? -1 : 1)))
      const reward = earned.at(-1 - DELAY_STEPS) ?? 0
      return { observation: look(), reward, terminated: earned.length === EPISODE_STEPS, truncated: false, info: {} }
    },
    close() {},
  }
}
