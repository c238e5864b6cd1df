/** Tasks that no preset knows, on which nothing of a swarm's recipe was tuned. */
import { chosen } from '../../usage.ts'

export interface Task {
  readonly name: string
  readonly env: string
  /** The return to be held: the task's own, or less where one peer did not reach that with seed 1. */
  readonly threshold: number
  /** Over which schedules run. */
  readonly horizon: number
  /** Of one evaluation; few where they are long, because evaluating would take longer than learning. */
  readonly episodes: number
}

const TASKS: readonly Task[] = [
  { name: 'lander', env: './scripts/bench/swarm/lander.ts', threshold: 150, horizon: 400_000, episodes: 4 },
  { name: 'breakout', env: './scripts/bench/gain/breakout.ts', threshold: 5, horizon: 300_000, episodes: 20 },
  // MuJoCo, through Python.
  { name: 'inverted', env: 'gym:InvertedPendulum-v5', threshold: 950, horizon: 80_000, episodes: 4 },
  // Its only reward is at the end of the way.
  { name: 'lake', env: 'gym:FrozenLake-v1', threshold: 0.7, horizon: 200_000, episodes: 20 },
  { name: 'pendulum', env: './scripts/bench/gain/pendulum.ts', threshold: -250, horizon: 200_000, episodes: 20 },
]

/** Quick enough for many seeds, which a comparison of final returns takes. */
const SMALL: readonly Task[] = [
  { name: 'table', env: './scripts/bench/gain/table.ts', threshold: 13, horizon: 64_000, episodes: 20 },
  { name: 'cartpole', env: './scripts/bench/swarm/untuned.ts', threshold: 475, horizon: 48_000, episodes: 8 },
  { name: 'acrobot', env: './scripts/bench/swarm/acrobot.ts', threshold: -100, horizon: 80_000, episodes: 8 },
]

/** Those that --tasks lists; all but the small ones where it is not given. */
export function tasksNamed(list: string | undefined): readonly Task[] {
  const all = [...TASKS, ...SMALL]
  const names = all.map(({ name }) => name)
  return list?.split(',').map((name) => all[names.indexOf(chosen('tasks', 'task', name, names))]!) ?? TASKS
}
