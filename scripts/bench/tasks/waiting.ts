/** A walk towards a goal on either side, whose every call awaits 10 ms. An episode's best return is 20, and random actions get 10. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { AsyncEnvironment } from '../../../src/envs/module/declared.ts'
import { chance } from './chance.ts'

export const maxEpisodeSteps = 20

const WAIT_MS = 10

export function make(): AsyncEnvironment {
  let random = chance(0)
  let [position, goal] = [0, 0]
  return {
    observationSpace: { kind: 'box', shape: [2], low: -1, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    async reset({ seed }) {
      await sleep(WAIT_MS)
      if (seed !== undefined) random = chance(seed)
      position = 0
      goal = random() < 0.5 ? -1 : 1
      return { observation: [position / maxEpisodeSteps, goal] }
    },
    async step(action: number) {
      await sleep(WAIT_MS)
      const move = 2 * action - 1
      position += move
      return { observation: [position / maxEpisodeSteps, goal], reward: Number(move === goal), terminated: false, truncated: false }
    },
  }
}
