/**
 * Does `--search` repair a bad value? Four real peers start with the preset's learning rate 30 times too small, or too large.
 */
import { spawnSync } from 'node:child_process'
import { preset } from '../../src/learn/presets.ts'
import { scratchFolder } from '../../test/support/scratch.ts'
import { grapevine, LAUNCHER } from './measures/command.ts'
import type { Run, Study } from './runner/study.ts'

/** Seconds that a run lasts at least. Four peers on fewer cores then keep one pace, as four machines would. */
const RUN_SECONDS = 40

export const study: Study<Run<'algo' | 'env' | 'steps' | 'episodes'> & { readonly factor: number }> = {
  setup: { algo: 'a2c', steps: 500_000, episodes: 100 },
  tasks: { cartpole: { env: 'CartPole-v1' }, acrobot: { env: 'Acrobot-v1' } },
  sides: { small: { factor: 1 / 30 }, large: { factor: 30 } },
  seeds: { first: 1, count: 3 },
  figure: { name: 'finalReturn', better: 'higher' },
  async measure({ algo, env, seed, steps, episodes, factor }) {
    const givenRate = Number((factor * Number(preset(algo, env).hyperparameters.learningRate)).toPrecision(3))
    const dataDir = scratchFolder()
    try {
      const result = grapevine(
        ...['start', '--search', '--algo', algo, '--env', env, '--seed', seed, '--until', `steps=${steps}`, '--data-dir', dataDir],
        ...['--set', `learningRate=${givenRate}`, '--set', `maxStepsPerSecond=${Math.ceil(steps / RUN_SECONDS)}`],
        ...['--hosts', 'localhost:3', '--wait-for-peers', 3, '--no-http'],
      ).find(({ event }) => event === 'search_result')
      if (result === undefined) throw new Error('The search ended without a result.')
      const [played] = grapevine('eval', result.policy, '--episodes', episodes, '--seed', 1_000_000 + seed)
      return { figures: { givenRate, foundRate: result.values.learningRate, finalReturn: played.mean } }
    } finally {
      // It fails where all peers have already exited.
      spawnSync(process.execPath, [LAUNCHER, 'stop', '--all', '--data-dir', dataDir])
    }
  },
}
