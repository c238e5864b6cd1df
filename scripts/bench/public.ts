/**
 * The defaults beside Stable-Baselines3 on 26 environments that other people wrote.
 * `--algo sac` or `--algo dqn` compares that algorithm of both libraries, on the environments whose actions both support.
 * Runs in public/stored.jsonl are not repeated, and have no CPU time. Delete the rival's runs there to time it on your machine.
 * It needs public/requirements.txt.
 */
import { join } from 'node:path'
import { overall } from './public/report.ts'
import { runPython, storedFigures } from './public/runs.ts'
import type { Result, Run, Study } from './runner/study.ts'

const SEEN = [
  'InvSerial',
  'InvNetwork',
  'OrInventory',
  'Newsvendor',
  'BinPacking',
  'Knapsack',
  'Sepsis',
  'Stocks',
  'Sailboat',
  'Flappy',
  'BlindCartPole',
  'JobShop',
  'VMPacking',
  'LaneKeeping',
  'Forex',
  'LavaGap',
  'Swimmer',
  'Aircraft',
  'Pusher',
  'Reservoir',
  'FourRoom',
  'HigherLower',
]
/** These came after the others. Obstacles and Motorboat have since had a part in choosing the defaults. */
const UNSEEN = ['Blackjack', 'Obstacles', 'Motorboat', 'Resources']

/** Added to Grapevine's seeds, because lower seeds had a part in choosing its defaults. The rival's stored runs keep their seeds. */
const UNUSED_SEEDS = 1_180

interface PublicRun extends Run<'algo' | 'steps' | 'python'> {
  readonly task: string
  readonly player: 'grapevine' | 'sb3' | 'random' | 'reference'
}

async function measure({ task, player, algo, steps, seed, python }: PublicRun): Promise<Result> {
  const isTrained = player === 'grapevine' || player === 'sb3'
  const ownSeed = player === 'grapevine' ? UNUSED_SEEDS + seed : seed
  const training = isTrained ? [steps, ownSeed, ...(algo === 'ppo' ? [] : [algo])] : [0, 1]
  const words = [task, player, ...training].map(String)
  const folder = join(import.meta.dirname, 'public')
  const { missing, ...figures } = storedFigures(folder, words) ?? (await runPython(python, join(folder, 'run.py'), words))
  if (missing !== undefined) console.error(`${task} is left out, because ${missing}`)
  return { figures }
}

export const study: Study<PublicRun> = {
  setup: { algo: 'ppo', steps: 100_000, python: 'python3', player: 'grapevine' },
  tasks: Object.fromEntries([...SEEN, ...UNSEEN].map((task) => [task, { task }])),
  sides: {
    sb3: { player: 'sb3' },
    grapevine: {},
    random: { player: 'random' },
    reference: { player: 'reference' },
  },
  seeds: { first: 1, count: 3 },
  figure: { name: 'greedy', better: 'higher' },
  isLight: true,
  measure,
  overall: (rows) => overall(rows, UNSEEN),
}
