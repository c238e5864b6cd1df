/** Each PPO preset that a name selects, beside the general defaults, at a fraction of the steps for which the preset was tuned. */
import { type LearnerRun, trainLearner } from './measures/learner.ts'
import type { Study } from './runner/study.ts'

const STEPS: Readonly<Record<string, number>> = {
  'CartPole-v1': 5_000,
  'Acrobot-v1': 50_000,
  'Pendulum-v1': 30_000,
  'MountainCarContinuous-v0': 30_000,
  'LunarLander-v3': 100_000,
  'DeepSea-v0': 20_000,
  'Spread-v0': 300_000,
  'gym:HalfCheetah-v5': 60_000,
  'gym:Hopper-v5': 60_000,
  'gym:Swimmer-v5': 60_000,
  'MinAtar/Asterix-v0': 100_000,
  'MinAtar/Breakout-v0': 100_000,
  'MinAtar/Freeway-v0': 100_000,
  'MinAtar/Seaquest-v0': 100_000,
  'MinAtar/SpaceInvaders-v0': 100_000,
}

export const study: Study<LearnerRun> = {
  setup: { algo: 'ppo', evalEvery: 0, episodes: 20, fastest: true, flags: {} },
  tasks: Object.fromEntries(Object.entries(STEPS).map(([env, steps]) => [env, { env, steps }])),
  sides: { tuned: {}, modern: { flags: { preset: 'modern' } } },
  seeds: { first: 1, count: 3 },
  figure: { name: 'greedy', better: 'higher' },
  measure: async (run) => (await trainLearner({ ...run, horizon: run.steps })).result,
}
