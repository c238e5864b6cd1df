/** The tasks of `npm run bench -- tasks`, with what each is to reach. The thresholds were written before anything was tuned on them. */

/** What is expected of a task. Returns are means over the episodes that `grapevine eval` plays afterwards. */
export type Expected =
  | { readonly kind: 'return'; readonly atLeast: number }
  /** (return - random) / (best - random) */
  | { readonly kind: 'share'; readonly atLeast: number; readonly random: number; readonly best: number }
  /** Chance alone decides. */
  | { readonly kind: 'between'; readonly low: number; readonly high: number }
  /** No error; the return of training is published. */
  | { readonly kind: 'runs' }
  /** It cannot be learned from, and the sentence that says so has these words. */
  | { readonly kind: 'refused'; readonly saying: RegExp }

export interface Task {
  readonly name: string
  /** As it is typed after --env; modules lie in this folder. */
  readonly env: string
  /** Options of the task, as they are typed after --set. */
  readonly set?: readonly string[]
  readonly steps: number
  readonly seeds?: number
  readonly evalFlags?: readonly string[]
  /** Episodes of the evaluation (100). */
  readonly episodes?: number
  /** Whether it needs a Python with Gymnasium, and which package beside it. */
  readonly python?: string
  readonly expected: Expected
}

const UNIT_STEPS = 100_000
const UNIT_SEEDS = 3
const UNIT_SHARE = 0.9

/** One task in the units that people have; `scale`: what rewards are multiplied by. */
function unit(env: string, set: readonly string[], random: number, best: number, scale = 1): Task {
  return {
    ...{ name: [env.replace('.ts', ''), ...set.map((option) => option.replace('env.', ''))].join(' '), env, set },
    ...{ steps: UNIT_STEPS, seeds: UNIT_SEEDS },
    expected: { kind: 'share', atLeast: UNIT_SHARE, random: random * scale, best: best * scale },
  }
}

function range(low: number, high: number): Task {
  return unit('action-range.ts', [`env.low=${low}`, `env.high=${high}`], -6.25, 0)
}

function readings(offset: number, scale: number): Task {
  return unit('thermostat.ts', [`env.offset=${offset}`, `env.scale=${scale}`], 19.3, 97.2)
}

function rewards(scale: number): Task {
  return unit('sign.ts', [`env.scale=${scale}`], -0.141, 0.97, scale)
}

const atLeast = (value: number): Expected => ({ kind: 'return', atLeast: value })

function picture(name: string, ...set: readonly string[]): Task {
  return { name: `side ${name}`, env: 'side.ts', set, steps: 50_000, expected: atLeast(18) }
}

function habit(kind: string, expected: Expected, steps = 50_000): Task {
  return { name: `habits ${kind}`, env: 'habits.ts', set: [`env.kind=${kind}`], steps, expected }
}

/** Of Gymnasium, or of a module that registers environments. */
function gym(id: string, steps: number, expected: Expected, more: Partial<Task> = {}): Task {
  return { name: id, env: `gym:${id}`, steps, expected, python: 'gymnasium', ...more }
}

/** Pays 1 a step for 20 steps, whatever is done: it only has to run. */
function space(name: string, expected: Expected = { kind: 'between', low: 20, high: 20 }): Task {
  return gym(`own_spaces:${name}-v0`, 2_000, expected, { episodes: 20 })
}

const RUNS: Expected = { kind: 'runs' }

export const TASKS: readonly Task[] = [
  ...[range(-1, 1), range(-1_000, 1_000), range(149, 151), range(100, 200)],
  ...[readings(0, 1), readings(0, 1_000), readings(10_000, 1_000), readings(1_000, 1)],
  ...[rewards(1), rewards(0.001), rewards(1_000), rewards(0.000001)],
  { name: 'two-rooms', env: 'two-rooms.ts', steps: 100_000, expected: atLeast(0.85) },
  { name: 'bandit', env: 'bandit.ts', set: ['trialEpisodes=10'], steps: 1_000_000, episodes: 20_000, expected: atLeast(6.5) },
  {
    ...{ name: 'thermostat endless', env: 'thermostat.ts', set: ['env.length=1000000000'] },
    ...{ steps: 100_000, episodes: 20, evalFlags: ['--set', 'env.maxEpisodeSteps=108000'], expected: atLeast(94_000) },
  },
  ...['plain', 'int', 'f64'].map((kind) => ({
    ...{ name: `sign kind=${kind}`, env: 'sign.ts', set: [`env.kind=${kind}`] },
    ...{ steps: 50_000, expected: atLeast(0.9) },
  })),
  picture('bytes'),
  picture('0 to 1', 'env.white=1'),
  picture('in colour', 'env.colours=3'),
  picture('channels first', 'env.colours=3', 'env.first=true'),
  { name: 'side 150 x 150 in colour', env: 'side.ts', set: ['env.side=150', 'env.colours=3'], steps: 5_000, expected: RUNS },
  { name: 'square', env: 'square.ts', steps: 50_000, expected: atLeast(18) },
  { name: 'tic-tac-toe', env: 'tic-tac-toe.ts', steps: 200_000, episodes: 1_000, expected: atLeast(0.9) },
  habit('choices', atLeast(18)),
  habit('slow', atLeast(18), 20_000),
  habit('nan', atLeast(18)),
  habit('huge', atLeast(18)),
  habit('throws', atLeast(18)),
  habit('luck', { kind: 'between', low: 35, high: 65 }, 20_000),
  habit('endless', RUNS, 20_000),
  habit('old', atLeast(18)),
  habit('async-make', { kind: 'refused', saying: /promise|async/i }, 2_000),
  habit('async-step', { kind: 'refused', saying: /promise|async/i }, 2_000),

  gym('own_tasks:Sign-v0', 50_000, atLeast(0.9)),
  gym('own_tasks:Level-v0', 50_000, atLeast(0.9), { name: 'own_tasks:Level-v0 level=1', set: ['env.level=1'] }),
  gym('own_tasks:Level-v0', 2_000, { kind: 'refused', saying: /level/ }),
  gym('own_tasks:Corridor-v0', 50_000, atLeast(-6)),
  gym('own_tasks:Side-v0', 50_000, atLeast(18)),
  gym('own_tasks:Side-v0', 50_000, atLeast(18), { name: 'own_tasks:Side-v0 scaled', set: ['env.scaled=true'] }),
  ...['MultiDiscreteAction', 'MultiBinaryAction', 'WholeNumbersAction', 'DictAction'].map((name) => space(name)),
  ...['MultiDiscrete', 'MultiBinary', 'Dict', 'PictureAndVector', 'Tuple', 'Matrix'].map((name) => space(name)),
  ...['Grey', 'ChannelsFirst', 'FourDimensions', 'Endless64', 'Many'].map((name) => space(name)),
  ...['Text', 'Graph', 'Sequence'].map((name) => space(name, { kind: 'refused', saying: new RegExp(`${name}.*wrapper`, 's') })),

  gym('FrozenLake-v1', 200_000, atLeast(0.7), { episodes: 1_000 }),
  gym('Taxi-v4', 500_000, atLeast(7)),
  gym('Blackjack-v1', 200_000, atLeast(-0.1), { episodes: 2_000 }),
  gym('MiniGrid-Empty-5x5-v0', 100_000, atLeast(0.9), { python: 'minigrid' }),
  ...['CliffWalking-v1', 'BipedalWalker-v3', 'HalfCheetah-v5', 'Hopper-v5', 'CarRacing-v3'].map((id) => gym(id, 50_000, RUNS)),
  gym('highway-fast-v0', 50_000, RUNS, { python: 'highway_env' }),
  { name: 'walkers of PettingZoo', env: 'walkers.py', steps: 50_000, python: 'pettingzoo', expected: RUNS },
]
