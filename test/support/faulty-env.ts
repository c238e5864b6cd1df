/**
 * A toy that pays for action 2, and whose option `faults`, a shared word, says how many more times one of its kind crashes or (`hangs`) hangs.
 * It does so in step `at` after it was made. Of `steps`, two shared words, the first says how many steps all of its kind may make, the second how
 * many they have begun: the next one waits until the first says more.
 */
import type { Environment } from '../../src/envs/contract/types.ts'

export const id = 'Test/Faulty-v0'

export function make({ faults, hangs, at = 20, steps }: Readonly<Record<string, unknown>>): Environment {
  let step = 0
  let total = 0
  const observation = Float32Array.of(1, -1)
  return {
    observationSpace: { kind: 'box', shape: [2], low: Float32Array.of(-1, -1), high: Float32Array.of(1, 1) },
    actionSpace: { kind: 'discrete', n: 3 },
    reset() {
      step = 0
      return { observation, info: {} }
    },
    step(action) {
      if (steps instanceof Int32Array) awaitTurn(steps)
      if (++total === at && faults instanceof Int32Array && Atomics.sub(faults, 0, 1) > 0) {
        while (hangs === true) {
          // Like an environment that never comes back.
        }
        throw new Error('the door is stuck')
      }
      return {
        observation,
        reward: action === 2 ? 1 : 0,
        terminated: ++step === 4,
        truncated: false,
        info: {},
      }
    },
    close() {},
  }
}

function awaitTurn(steps: Int32Array): void {
  const number = Atomics.add(steps, 1, 1)
  for (let allowed = Atomics.load(steps, 0); allowed <= number; allowed = Atomics.load(steps, 0)) Atomics.wait(steps, 0, allowed)
}
