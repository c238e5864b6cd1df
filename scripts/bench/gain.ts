/**
 * What a group or shared replay gains on tasks without a preset, simulated at 5 ms a step and 20 ms of latency. Such peers make --steps together,
 * and peers that only average make them each. inverted, lake and reacher need Gymnasium and MuJoCo. A side takes about an hour of one core.
 */
import { EVALUATIONS_OF_A_RUN } from '../../src/sim/compare/limits.ts'
import { type SwarmRun, simulate } from './measures/simulated.ts'
import type { Run, Study } from './runner/study.ts'

/** One a minute. The first comes soon, because the smallest task is learned within a minute. */
const CRASHES = Array.from({ length: 30 }, (_, minute) => ({ at: `${60 * minute + 10}s`, do: 'crash', peers: 0, for: '2s' }))

export const study: Study<SwarmRun & Run<'steps'>> = {
  setup: { algo: 'ppo', whole: true, flags: { latency: '20ms', 'set.maxStepsPerSecond': '200' } },
  // A threshold is the environment's, or lower where one peer missed that with seed 1.
  tasks: {
    lander: { env: './scripts/bench/tasks/lander.ts', threshold: 150, steps: 400_000, episodes: 4 },
    breakout: { env: './scripts/bench/tasks/breakout.ts', threshold: 5, steps: 300_000, episodes: 20 },
    inverted: { env: 'gym:InvertedPendulum-v5', threshold: 950, steps: 80_000, episodes: 4 },
    lake: { env: 'gym:FrozenLake-v1', threshold: 0.7, steps: 200_000, episodes: 20 },
    pendulum: { env: './scripts/bench/tasks/pendulum.ts', threshold: -250, steps: 200_000, episodes: 20 },
    table: { env: './scripts/bench/tasks/lookup.ts', threshold: 13, steps: 64_000, episodes: 20 },
    cartpole: { env: './scripts/bench/tasks/cartpole.ts', threshold: 475, steps: 48_000, episodes: 8 },
    acrobot: { env: './scripts/bench/tasks/acrobot.ts', threshold: -100, steps: 80_000, episodes: 8 },
    // SAC on a slow robot: 20 ms a step.
    reacher: {
      ...{ algo: 'sac', env: 'gym:Reacher-v5', threshold: -10, steps: 8_000, episodes: 4 },
      flags: { 'set.maxStepsPerSecond': '50', 'set.learningStarts': '1000' },
    },
  },
  defaultTasks: ['lander', 'breakout', 'inverted', 'lake', 'pendulum'],
  sides: {
    alone: { peers: 1 },
    defaults: {},
    near: { flags: { latency: '1ms' } },
    trouble: { flags: { loss: '0.05', slow: '1:5', scenario: JSON.stringify(CRASHES) } },
    averaging: { flags: { 'share-experience': 'none', outer: 'none' } },
    shrinking: { flags: { 'share-experience': 'none', 'set.shrink': '8' } },
  },
  defaultSides: ['alone', 'defaults'],
  peers: [2, 4, 8],
  seeds: { first: 2, count: 3 },
  figure: { name: 'steps', better: 'lower' },
  measure: ({ steps, flags, ...run }) =>
    simulate({
      ...run,
      flags: { 'set.horizonSteps': String(steps), ...flags },
      steps: flags['share-experience'] === 'none' ? steps : Math.ceil(steps / run.peers),
      evalEvery: Math.ceil(steps / EVALUATIONS_OF_A_RUN / run.peers),
    }),
}
