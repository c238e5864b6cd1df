/**
 * Five arms, each of which pays 1 with a chance that `reset` draws between 0 and 1. An episode is one pull and shows nothing, so only a policy that
 * adapts within a trial does better than chance. In ten pulls: random 5.0; the best known 6.7.
 */
import type { OwnEnvironment } from '../../../src/envs/module/declared.ts'
import { chance } from './chance.ts'

export const id = 'Bandit-v0'

const ARMS = 5

export function make(): OwnEnvironment {
  let random = chance(0)
  let chances: readonly number[] = []
  return {
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 },
    actionSpace: { kind: 'discrete', n: ARMS },
    reset({ seed }) {
      if (seed !== undefined) random = chance(seed)
      chances = Array.from({ length: ARMS }, random)
      return { observation: [0] }
    },
    step: (arm: number) => ({ observation: [0], reward: Number(random() < chances[arm]!), terminated: true, truncated: false }),
  }
}
