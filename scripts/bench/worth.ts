/**
 * What N peers are worth where updates take the time: steps and CPU time of each peer until a return is first sustained, by one rule for all sides. PPO
 * without shared experience, simulated in lock step. The better of one peer with the defaults and one with bolder settings sets the return.
 *
 * Rounds were developed on the tasks that are no default. Most tasks need Gymnasium and MuJoCo. It takes hours of one core.
 */
import { hasPreset, preset } from '../../src/learn/presets.ts'
import { type RaceRun, race, toCommonTarget } from './measures/race.ts'
import type { Flags, Study } from './runner/study.ts'

export const study: Study<RaceRun & { readonly isBolder?: true }> = {
  setup: { flags: { 'share-experience': 'none' } },
  // Few episodes where they are long, or evaluating would take longer than learning.
  tasks: {
    walker: { env: 'gym:Walker2d-v5', steps: 120_000, episodes: 2 },
    hopper: { env: 'gym:Hopper-v5', steps: 100_000, episodes: 2 },
    double: { env: 'gym:InvertedDoublePendulum-v5', steps: 80_000, episodes: 4 },
    asterix: { env: 'MinAtar/Asterix-v0', steps: 150_000, episodes: 16 },
    lake: { env: 'gym:FrozenLake-v1', steps: 60_000, episodes: 24 },
    cheetah: { env: 'gym:HalfCheetah-v5', steps: 100_000, episodes: 1 },
    reacher: { env: 'gym:Reacher-v5', steps: 80_000, episodes: 8 },
    lander: { env: 'LunarLanderContinuous-v3', steps: 160_000, episodes: 2 },
    invaders: { env: 'MinAtar/SpaceInvaders-v0', steps: 150_000, episodes: 4 },
  },
  defaultTasks: ['walker', 'hopper', 'double', 'asterix', 'lake'],
  sides: { alone: { peers: 1 }, bolder: { peers: 1, isBolder: true }, rounds: {}, averaging: { flags: { outer: 'none' } } },
  peers: [2, 8],
  seeds: { first: 11, count: 3 },
  figure: { name: 'steps', better: 'lower' },
  measure: (run) => race({ ...run, flags: { ...(run.isBolder && bolder(run.env)), ...run.flags } }),
  derive: (rows) => toCommonTarget(rows, 'cpuSeconds'),
}

/** Three times the learning rate, with a clip range of 0.3 where the task has a preset, and rollouts a quarter as long where it has none. */
function bolder(env: string): Flags {
  const { learningRate, rolloutLength } = preset('ppo', env).hyperparameters
  const wider = hasPreset('ppo', env)
    ? { 'set.clipRange': '0.3', 'set.finalClipRange': '0.3' }
    : { 'set.rolloutLength': String(Number(rolloutLength) / 4) }
  return { 'set.learningRate': (3 * Number(learningRate)).toPrecision(3), ...wider }
}
