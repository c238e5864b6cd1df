/**
 * A toy whose last info repeats its episode: `profit` is the return (1 for each action 2), `steps` the length, and `is_success` whether the last action
 * paid. It writes into one object, which `reset` empties. With `endless` only a time limit ends an episode; `extra` is added to each info.
 */
import type { Environment } from '../../src/envs/contract/types.ts'

export const id = 'Test/Scored-v0'

export function make({ endless, extra }: Readonly<Record<string, unknown>>): Environment {
  const info: Record<string, unknown> = {}
  const observation = Float32Array.of(1, -1)
  let [steps, profit] = [0, 0]
  return {
    observationSpace: { kind: 'box', shape: [2], low: Float32Array.of(-1, -1), high: Float32Array.of(1, 1) },
    actionSpace: { kind: 'discrete', n: 3 },
    reset() {
      steps = profit = 0
      for (const key of Object.keys(info)) delete info[key]
      return { observation, info }
    },
    step(action) {
      const reward = action === 2 ? 1 : 0
      steps++
      profit += reward
      Object.assign(info, { profit, steps, is_success: reward === 1, path: [1, 2], who: 'me', broken: Number.NaN }, extra)
      return { observation, reward, terminated: endless !== true && (action === 0 || steps === 5), truncated: false, info }
    },
    close() {},
  }
}
