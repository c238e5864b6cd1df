import { registerEnv } from '../../src/envs/registry.ts'
import { seededRandom } from '../../src/util/random.ts'

/**
 * Walks through `problems` of `steps` steps, or with `drawn` draws them from its seed. Problem k pays k a step; with `shown` it is observed, and
 * the action is paid too. With `noise`, the first observation is drawn from the seed, or from `Math.random`.
 */
export const PROBLEMS = 'Toy/Problems'

registerEnv(PROBLEMS, ({ problems = 40, steps = 1, drawn = false, shown = false, noise = null }) => {
  const observation = new Float32Array(1)
  let random = seededRandom(0)
  let problem = -1
  let step = 0
  return {
    observationSpace: { kind: 'box', shape: [1], low: Float32Array.of(0), high: Float32Array.of(40) },
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed } = {}) {
      if (seed !== undefined) random = seededRandom(seed)
      problem = drawn ? random.below(Number(problems)) : (problem + 1) % Number(problems)
      observation[0] = shown ? problem : 0
      if (noise !== null) observation[0] = noise === 'seeded' ? random.uniform() : Math.random()
      step = 0
      return { observation, info: {} }
    },
    step: (action) => ({
      observation,
      reward: problem + (shown ? Number(action) : 0),
      terminated: ++step === steps,
      truncated: false,
      info: {},
    }),
    close() {},
  }
})
