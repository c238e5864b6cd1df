/**
 * Tasks without a preset, as users bring them. Each is trained by `grapevine start --env TASK --until steps=N` with only its own options, and then
 * played by `grapevine eval`. Targets are for sampled actions, and were fixed before the defaults were chosen. A score is the share of the way from
 * random actions to the best policy. The Python tasks need Gymnasium and MiniGrid.
 */
import { delimiter, join } from 'node:path'
import { scratchFolder } from '../../test/support/scratch.ts'
import { grapevine, wordsOf } from './measures/command.ts'
import type { Flags, Run, Study } from './runner/study.ts'

const FOLDER = join(import.meta.dirname, 'tasks')

interface TaskRun extends Run<'env' | 'steps' | 'episodes' | 'flags'> {
  readonly evalFlags?: Flags
  /** A score where there is a `span`, else a return. */
  readonly target?: number
  /** The returns of random actions and of the best policy. */
  readonly span?: readonly [number, number]
}

const options = (given: object): Flags => Object.fromEntries(Object.entries(given).map(([name, value]) => [`set.env.${name}`, `${value}`]))
const inUnits = (env: string, given: object, ...span: [number, number]) => ({
  env,
  flags: options(given),
  steps: 100_000,
  span,
  target: 0.9,
})
const actions = (low: number, high: number) => inUnits('./action-range.ts', { low, high }, -6.25, 0)
const readings = (offset: number, scale: number) => inUnits('./thermostat.ts', { offset, scale }, 19.3, 97.2)
const rewards = (scale: number) => inUnits('./sign.ts', { scale }, -0.141 * scale, 0.97 * scale)
const image = (env: string, given = {}) => ({ env, flags: options(given), target: 18 })

export const study: Study<TaskRun> = {
  setup: { steps: 50_000, episodes: 100, flags: {} },
  tasks: {
    actions: actions(-1, 1),
    'actions-wide': actions(-1_000, 1_000),
    'actions-shifted': actions(149, 151),
    'actions-both': actions(100, 200),
    readings: readings(0, 1),
    'readings-wide': readings(0, 1_000),
    'readings-shifted': readings(1_000, 1),
    'readings-both': readings(10_000, 1_000),
    rewards: rewards(1),
    'rewards-small': rewards(0.001),
    'rewards-tiny': rewards(0.000001),
    'rewards-large': rewards(1_000),
    image: image('./side.ts'),
    'image-floats': image('./side.ts', { white: 1 }),
    'image-colour': image('./side.ts', { colours: 3 }),
    'image-channels-first': image('./side.ts', { colours: 3, first: true }),
    'image-python': image('gym:own_tasks:Side-v0'),
    'image-python-floats': image('gym:own_tasks:Side-v0', { scaled: true }),
    square: image('./square.ts'),
    'two-rooms': { env: './two-rooms.ts', steps: 100_000, target: 0.85 },
    bandit: { env: './bandit.ts', flags: { 'set.trialEpisodes': '10' }, steps: 1_000_000, episodes: 20_000, target: 6.5 },
    endless: {
      env: './thermostat.ts',
      flags: options({ length: 1e9 }),
      evalFlags: options({ maxEpisodeSteps: 108_000 }),
      steps: 100_000,
      episodes: 20,
      target: 94_000,
    },
    'tic-tac-toe': { env: './tic-tac-toe.ts', steps: 200_000, episodes: 1_000, target: 0.9 },
    sign: { env: 'gym:own_tasks:Sign-v0', target: 0.9 },
    level: { env: 'gym:own_tasks:Level-v0', flags: options({ level: 1 }), target: 0.9 },
    corridor: { env: 'gym:own_tasks:Corridor-v0', target: -6 },
    lake: { env: 'gym:FrozenLake-v1', steps: 200_000, episodes: 1_000, target: 0.7 },
    taxi: { env: 'gym:Taxi-v4', steps: 500_000, target: 7 },
    blackjack: { env: 'gym:Blackjack-v1', steps: 200_000, episodes: 2_000, target: -0.1 },
    minigrid: { env: 'gym:MiniGrid-Empty-5x5-v0', steps: 100_000, target: 0.9 },
    cliff: { env: 'gym:CliffWalking-v1', evalFlags: options({ maxEpisodeSteps: 1_000 }) },
  },
  seeds: { first: 0, count: 1 },
  figure: { name: 'sampled', better: 'higher' },
  async measure({ env, seed, steps, episodes, flags, evalFlags, span, target = Number.NaN }) {
    process.chdir(FOLDER)
    process.env.PYTHONPATH = [FOLDER, process.env.PYTHONPATH ?? []].flat().join(delimiter)
    process.env.PYTHONDONTWRITEBYTECODE = '1'
    const dataDir = scratchFolder()
    const limits = ['--until', `steps=${steps}`, '--seed', seed]
    const events = grapevine('start', '--env', env, ...wordsOf(flags), ...limits, '--data-dir', dataDir, '--no-http')
    const training = events.findLast(({ event }) => event === 'stats')?.returnMean ?? Number.NaN
    const own = wordsOf({ ...flags, ...evalFlags }).filter((word) => /^--set=(env\.|trialEpisodes=)/.test(word))
    const play = (...how: string[]): number => grapevine('eval', dataDir, '--env', env, ...own, '--episodes', episodes, ...how).at(-1).mean
    const sampled = play()
    const score = span === undefined ? Number.NaN : (sampled - span[0]) / (span[1] - span[0])
    return { figures: { steps, training, greedy: play('--deterministic'), sampled, score, target } }
  },
}
