/**
 * The greedy final return of peers that divide one peer's steps, in rounds with a common start and with plain averaging. PPO with the general
 * defaults, simulated in lock step. Needs Gymnasium with MuJoCo.
 */
import { type SwarmRun, simulate } from './measures/simulated.ts'
import type { Study } from './runner/study.ts'
import { DEVELOPMENT } from './suite/tasks.ts'

const { HalfCheetah, Reacher, Pendulum, FrozenLake } = DEVELOPMENT

export const study: Study<SwarmRun & { readonly steps: number }> = {
  setup: {
    algo: 'ppo',
    whole: true,
    greedy: true,
    flags: { preset: 'modern', 'share-experience': 'none', 'set.averageGradients': 'false' },
  },
  tasks: { HalfCheetah, Reacher, Pendulum, FrozenLake },
  sides: { rounds: { flags: { outer: 'rounds' } }, averaging: { flags: { outer: 'none' } } },
  peers: [4],
  seeds: { first: 1, count: 2 },
  figure: { name: 'finalReturn', better: 'higher' },
  measure(run) {
    const steps = run.steps / run.peers
    // Schedules end with the run: in rounds they count all peers' steps.
    const horizon = run.flags.outer === 'rounds' ? run.steps : steps
    return simulate({ ...run, steps, flags: { 'set.horizonSteps': String(horizon), ...run.flags } })
  },
}
