/** Good for as many steps as a trial before the run takes, and for the first rollouts; then every third step throws, so no episode ends. */
import type { Environment } from '../../src/envs/contract/types.ts'

const GOOD_STEPS = 3_000
let steps = 0

export const id = 'Test/Breaking-v0'

export function make(): Environment {
  const observation = Float32Array.of(0, 0)
  return {
    observationSpace: { kind: 'box', shape: [2], low: Float32Array.of(-1, -1), high: Float32Array.of(1, 1) },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation, info: {} }),
    step() {
      if (++steps > GOOD_STEPS && steps % 3 === 0) throw new Error('the door is stuck')
      return { observation, reward: 1, terminated: steps <= GOOD_STEPS && steps % 5 === 0, truncated: false, info: {} }
    },
    close() {},
  }
}
