/**
 * The defaults beside Stable-Baselines3 on tasks with cameras, at equal steps. `--tasks` also takes the groups `six`, `encodings` and
 * `fusion`. Runs in cameras/stored.jsonl are not repeated; delete that file's lines to time the rival on your machine.
 * It needs cameras/requirements.txt.
 */
import { delimiter, join } from 'node:path'
import { runPython, storedFigures } from './public/runs.ts'
import type { Result, Run, Study } from './runner/study.ts'

const GROUPS = {
  six: ['Doom', 'Highway', 'Racing', 'Catch', 'Reach', 'Thirds'],
  encodings: ['bytes', 'inverted', 'floats', 'dark', 'millimetres', 'metres', 'alpha', 'first', 'stacked'],
  fusion: ['readings', 'readings+camera', 'camera', 'camera+readings'],
}

/** CnnPolicy takes only bytes with three axes. */
const REFUSED_BY_RIVAL = ['floats', 'dark', 'millimetres', 'metres', 'stacked']

/** The tasks with readings beside a camera. */
const FUSED = ['Reach', 'readings+camera', 'camera+readings']

/** Added to Grapevine's seeds, because lower ones were seen before the sizes of its rollouts and minibatches were chosen. */
const UNUSED_SEEDS = { usual: 100, fused: 200 }

interface CameraRun extends Run<'python'> {
  readonly task: string
  readonly player: 'grapevine' | 'sb3' | 'random'
}

async function measure({ task, player, seed, python }: CameraRun): Promise<Result> {
  const unused = UNUSED_SEEDS[FUSED.includes(task) ? 'fused' : 'usual']
  const words = [task, player, String({ grapevine: seed + unused, sb3: seed, random: 1_000 }[player])]
  process.env.PYTHONPATH = [join(import.meta.dirname, 'public'), process.env.PYTHONPATH ?? []].flat().join(delimiter)
  const folder = join(import.meta.dirname, 'cameras')
  return { figures: storedFigures(folder, words) ?? (await runPython(python, join(folder, 'train.py'), words)) }
}

export const study: Study<CameraRun> = {
  setup: { python: 'python3', player: 'grapevine' },
  tasks: Object.fromEntries(Object.values(GROUPS).flatMap((tasks) => tasks.map((task) => [task, { task }]))),
  groups: GROUPS,
  sides: { sb3: { player: 'sb3' }, grapevine: {}, random: { player: 'random' } },
  applies: (task, side) => side !== 'sb3' || !REFUSED_BY_RIVAL.includes(task),
  seeds: { first: 1_000, count: 10 },
  figure: { name: 'greedy', better: 'higher' },
  measure,
}
