/** The tasks of the suite. The defaults are designed on DEVELOPMENT alone; TEST is for judging them. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { scratchFolder } from '../../../test/support/scratch.ts'

export interface SuiteTask {
  /** An id, or a file of ../tasks. */
  readonly env: string
  readonly steps: number
  /** Of the final evaluation. */
  readonly episodes: number
  /** Of evaluations, where the environment has no time limit. */
  readonly maxEpisodeSteps?: number
}

const task = (env: string, thousands: number, episodes: number): SuiteTask => ({ env, steps: 1_000 * thousands, episodes })

export const DEVELOPMENT = {
  HalfCheetah: task('gym:HalfCheetah-v5', 100, 8),
  InvertedDoublePendulum: task('gym:InvertedDoublePendulum-v5', 80, 16),
  Reacher: task('gym:Reacher-v5', 80, 96),
  LunarLanderContinuous: task('gym:LunarLanderContinuous-v3', 200, 32),
  Pendulum: task('Pendulum-v1', 100, 96),
  Asterix: task('MinAtar/Asterix-v0', 500, 96),
  Breakout: task('MinAtar/Breakout-v0', 300, 96),
  Taxi: task('gym:Taxi-v4', 200, 200),
  CliffWalking: { ...task('gym:CliffWalking-v1', 100, 8), maxEpisodeSteps: 200 },
  FrozenLake: task('gym:FrozenLake-v1', 60, 400),
  Dial: task('./dial.py', 12, 200),
  Spot: task('./spot.ts', 12, 24),
  Stock: task('./stock.py', 400, 48),
  Farm: task('./farm.py', 400, 48),
}

export const TEST = {
  Hopper: task('gym:Hopper-v5', 300, 16),
  Walker2d: task('gym:Walker2d-v5', 400, 16),
  Ant: task('gym:Ant-v5', 300, 16),
  BipedalWalker: task('gym:BipedalWalker-v3', 500, 16),
  LunarLander: task('LunarLander-v3', 400, 48),
  Acrobot: task('Acrobot-v1', 100, 96),
  MountainCarContinuous: task('MountainCarContinuous-v0', 150, 48),
  Freeway: task('MinAtar/Freeway-v0', 500, 16),
  Seaquest: task('MinAtar/Seaquest-v0', 2_000, 96),
  DoorKey: task('gym:minigrid:MiniGrid-DoorKey-6x6-v0', 120, 48),
  Jobs: task('./jobs.ts', 200, 4_000),
  Trading: task('./trading.ts', 200, 400),
  Battery: task('./battery.ts', 400, 16),
  Machine: task('./machine.ts', 400, 16),
  Fishery: task('./fishery.ts', 400, 48),
  Advertising: task('./advertising.ts', 400, 48),
}

/** The path of a module with this environment, under a name that no preset has. */
export function unnamed(env: string): string {
  if (env.startsWith('./')) return join(import.meta.dirname, '../tasks', env)
  const inPython = env.startsWith('gym:')
  const id = JSON.stringify(env.replace(/^gym:/, ''))
  const path = join(scratchFolder(), inPython ? 'task.py' : 'task.mjs')
  const registry = JSON.stringify(import.meta.resolve('../../../src/envs/registry.ts'))
  const lines = inPython
    ? ['import gymnasium', `def make(): return gymnasium.make(${id})`]
    : [
        `import { findEnvironment, makeEnv } from ${registry}`,
        `export const { maxEpisodeSteps } = findEnvironment(${id})`,
        `export const make = () => makeEnv(${id})`,
      ]
  writeFileSync(path, `${lines.join('\n')}\n`)
  return path
}

/** The returns of random actions and of the reference: PPO's preset at the same steps, where nothing else is said. */
export const SPANS: Readonly<Record<keyof typeof DEVELOPMENT | keyof typeof TEST, readonly [random: number, reference: number]>> = {
  HalfCheetah: [-305, 3_450],
  Pendulum: [-1_191, -163],
  Asterix: [0.47, 9.6],
  Breakout: [0.56, 13.3],
  Hopper: [14, 2_128],
  Walker2d: [0, 2_983],
  Ant: [-17, 1_542],
  BipedalWalker: [-98, 37.8],
  LunarLander: [-181, 249],
  Acrobot: [-500, -82],
  MountainCarContinuous: [-31.2, 93.9],
  Freeway: [0.25, 23.7],
  Seaquest: [0.07, 89.4],
  // Gymnasium's thresholds.
  InvertedDoublePendulum: [46, 9_100],
  Reacher: [-43.1, -3.75],
  LunarLanderContinuous: [-193, 200],
  Taxi: [-185, 8],
  FrozenLake: [0.03, 0.7],
  // The optimum, or the task's heuristic.
  CliffWalking: [-1_567, -13],
  Dial: [-29, 0],
  Spot: [5, 20],
  DoorKey: [0.02, 0.965],
  Jobs: [-1_656, -1_130],
  Trading: [-53.5, 27.4],
  // From doing nothing to a simple rule.
  Stock: [901, 3_466],
  Farm: [24.1, 55.6],
  Battery: [0, 177.6],
  Machine: [146, 2_211],
  Fishery: [0, 2_089],
  Advertising: [28_765, 157_708],
}
