/** The tasks of `bench -- worth`, and the bolder settings that one peer may have instead of the defaults. */
import { hasPreset, preset } from '../../../src/learn/presets.ts'
import type { Cell } from '../../../src/sim/compare/cell.ts'
import { chosen } from '../../usage.ts'

export interface Task {
  readonly name: string
  readonly env: string
  /** Of one peer's run, and of everybody's schedules. */
  readonly steps: number
  /** Of one evaluation; few where they are long, because evaluating would take longer than learning. */
  readonly episodes: number
}

const TASKS: readonly Task[] = [
  // Nothing was tuned on these five.
  { name: 'walker', env: 'gym:Walker2d-v5', steps: 120_000, episodes: 2 },
  { name: 'hopper', env: 'gym:Hopper-v5', steps: 100_000, episodes: 2 },
  { name: 'double', env: 'gym:InvertedDoublePendulum-v5', steps: 80_000, episodes: 4 },
  { name: 'asterix', env: 'MinAtar/Asterix-v0', steps: 150_000, episodes: 16 },
  { name: 'lake', env: 'gym:FrozenLake-v1', steps: 60_000, episodes: 24 },
  { name: 'cheetah', env: 'gym:HalfCheetah-v5', steps: 100_000, episodes: 1 },
  { name: 'reacher', env: 'gym:Reacher-v5', steps: 80_000, episodes: 8 },
  { name: 'lander', env: 'LunarLanderContinuous-v3', steps: 160_000, episodes: 2 },
  { name: 'invaders', env: 'MinAtar/SpaceInvaders-v0', steps: 150_000, episodes: 4 },
]

export function tasksNamed(list: string): readonly Task[] {
  const names = TASKS.map(({ name }) => name)
  return list.split(',').map((name) => TASKS[names.indexOf(chosen('tasks', 'task', name, names))]!)
}

/** Three times the learning rate, with a clip range of 0.3 where the task has a preset, and rollouts a quarter as long where it has none. */
export function bolder({ env }: Task): Cell['flags'] {
  const { learningRate, rolloutLength } = preset('ppo', env).hyperparameters
  const wider = hasPreset('ppo', env)
    ? { 'set.clipRange': '0.3', 'set.finalClipRange': '0.3' }
    : { 'set.rolloutLength': String(Number(rolloutLength) / 4) }
  return { 'set.learningRate': (3 * Number(learningRate)).toPrecision(3), ...wider }
}
