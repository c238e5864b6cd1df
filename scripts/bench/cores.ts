/**
 * Steps a second of `grapevine.train` with default PPO on one core and on two, beside the machine's ceilings: one bare loop, two side by side, and
 * two separate one-core runs. It needs taskset, idle cores, MuJoCo, dm_control, shimmy and minatar. README.md has the method.
 */
import { short } from '../../src/sim/compare/table.ts'
import { type PinnedRun, pinned } from './measures/pinned.ts'
import { markdownTable } from './runner/report.ts'
import { median } from './runner/statistics.ts'
import type { Run, Study } from './runner/study.ts'

interface CoresRun extends PinnedRun, Run<'algo' | 'episodes' | 'flags'> {
  readonly bare?: true
  /** The same environment in TypeScript. */
  readonly copy?: string
  readonly usesCopy?: true
}

/** The rate of one core that pays only for Python's steps and for training the TypeScript copy. */
const ALLOWED = '(bare and typescript)'

const RATIOS = [
  ['two-bare', 'bare'],
  ['one-core', 'bare'],
  ['two-runs', 'one-core'],
  ['two-cores', 'one-core'],
  ['two-cores', 'two-runs'],
  ['one-core', ALLOWED],
  ['one-core', 'unevaluated'],
  ['one-core', 'before-one-core'],
  ['two-cores', 'before-two-cores'],
] as const

export const study: Study<CoresRun> = {
  setup: { script: 'cores/run.py', python: 'python3', algo: 'ppo', episodes: 4, cores: ['0'], flags: {} },
  tasks: {
    cheetah: { env: 'cores/environments.py:cheetah', steps: 60_000 },
    'dm-cheetah': { env: 'cores/environments.py:dm_cheetah', steps: 40_000 },
    asterix: { env: 'cores/environments.py:asterix', steps: 60_000, episodes: 32 },
    stock: { env: 'tasks/stock.py:Stock', copy: 'tasks/stock.ts', steps: 400_000 },
    hopper: { env: 'cores/environments.py:hopper', steps: 60_000 },
    ant: { env: 'cores/environments.py:ant', steps: 40_000 },
    computing: { env: 'machines/computing.py:Computing', copy: 'machines/computing.ts', steps: 12_000 },
  },
  defaultTasks: ['cheetah', 'dm-cheetah', 'asterix', 'stock'],
  sides: {
    bare: { bare: true },
    'two-bare': { bare: true, cores: ['0', '1'] },
    typescript: { usesCopy: true },
    'one-core': {},
    'two-runs': { cores: ['0', '1'] },
    'two-cores': { cores: ['0,1'] },
    // On the other core, so that `--jobs 2` runs it beside `one-core`, and the machine's drift affects both alike.
    unevaluated: { cores: ['1'], flags: { eval_every: '0' } },
    'before-one-core': { before: '' },
    'before-two-cores': { before: '', cores: ['0,1'] },
  },
  seeds: { first: 1, count: 1 },
  figure: { name: 'stepsPerSecond', better: 'higher' },
  async measure(run) {
    const env = run.usesCopy ? run.copy : run.env
    return { figures: env === undefined ? {} : (await pinned({ ...run, env })).figures }
  },
  derive: (rows) => rows.filter(({ results }) => results.some(({ figures }) => 'stepsPerSecond' in figures)),
  overall(all) {
    const lines = [...Map.groupBy(all, ({ task }) => task)].map(([task, rows]) => {
      const rate = (side: string): number =>
        side === ALLOWED
          ? 1 / (1 / rate('bare') + 1 / rate('typescript'))
          : median(rows.find((row) => row.side === side)?.results.flatMap(({ figures }) => figures.stepsPerSecond ?? []) ?? [])
      return [task, ...RATIOS.map(([over, under]) => rate(over) / rate(under)).map((ratio) => (Number.isNaN(ratio) ? '' : short(ratio)))]
    })
    return { text: markdownTable(['task', ...RATIOS.map((pair) => pair.join(' / '))], lines) }
  },
}
