import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { Environment } from '../../src/envs/contract/types.ts'
import { seededRandom } from '../../src/util/random.ts'

/** Episodes of 20 steps. Action 1 adds `usual` to the reward of a step, and once in 200 times `rare`. */
export function lottery({ usual, rare }: Readonly<Record<string, unknown>>): Environment {
  let [random, step] = [seededRandom(0), 0]
  const observation = Float32Array.of(0)
  return {
    observationSpace: boxSpace([1], 0, 1),
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed } = {}) {
      if (seed !== undefined) random = seededRandom(seed)
      step = 0
      return { observation, info: {} }
    },
    step(action) {
      const reward = action === 0 ? 0 : Number(usual) + (random.uniform() < 0.005 ? Number(rare) : 0)
      return { observation, reward, terminated: false, truncated: ++step === 20, info: {} }
    },
    close() {},
  }
}
