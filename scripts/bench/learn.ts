/**
 * What one learner reaches with a preset: its final return with greedy and with sampled actions, and in the last 100 training episodes.
 *
 *   npm run bench -- learn --algo ppo --env CartPole-v1 --steps 100000 --set learningRate=0.002 --svg curves.svg
 *
 * --horizon is the length of the schedules, and the default of --steps. solvedSteps: until the training return reached the threshold; sustainedSteps:
 * until evaluations sustained it (--eval-every 0 makes none). A seed gives the same returns on any machine, unless --fastest selects the fastest kernels.
 */
import { type LearnerRun, trainLearner } from './measures/learner.ts'
import type { Study } from './runner/study.ts'

export const study: Study<LearnerRun> = {
  setup: {
    algo: 'ppo',
    env: 'CartPole-v1',
    steps: null,
    horizon: null,
    evalEvery: null,
    episodes: 100,
    threshold: null,
    fastest: false,
    flags: {},
  },
  seeds: { first: 0, count: 5 },
  figure: { name: 'greedy', better: 'higher' },
  measure: async (run) => (await trainLearner(run)).result,
}
