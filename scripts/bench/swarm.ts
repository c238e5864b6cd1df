/**
 * Steps of each peer until a simulated swarm sustains the threshold. Unlike in `grapevine compare`, one peer and several can have different settings.
 *
 *   npm run bench -- swarm --algo ppo --env Acrobot-v1 --alone set.horizonSteps=30000 --together preset=swarm
 *   npm run bench -- swarm --peers 8 --seed 41 --seeds 3 --tries 6 --vary set.learningRate=0.002,0.004,0.008 --vary set.environments=2,4,8
 *
 * The second command is a random search; measure its winner again on other seeds.
 */
import { type SwarmRun, simulate } from './measures/simulated.ts'
import type { Study } from './runner/study.ts'

export const study: Study<SwarmRun> = {
  setup: { algo: 'a2c', env: 'CartPole-v1', steps: 200_000, evalEvery: 256, episodes: 20, threshold: null, flags: {} },
  peers: [1, 8],
  seeds: { first: 1, count: 10 },
  figure: { name: 'steps', better: 'lower' },
  measure: simulate,
}
