/**
 * Steps a second of default PPO as one peer on two cores, over those of two separate one-core runs, and the returns at equal steps.
 * `--steps 10000000 --limit 15` times the first seconds of a long run instead. It needs taskset, idle cores and MuJoCo. README.md has the
 * method and the other sides.
 */
import { short } from '../../src/sim/compare/table.ts'
import { type PinnedRun, pinned } from './measures/pinned.ts'
import { markdownTable } from './runner/report.ts'
import { meanWithError } from './runner/statistics.ts'
import type { Run, Study } from './runner/study.ts'

interface CoresRun extends PinnedRun, Run<'algo' | 'episodes' | 'limit' | 'flags'> {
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
] as const

const RETURNS = ['two-runs', 'two-cores']

export const study: Study<CoresRun> = {
  setup: { script: 'cores/run.py', python: 'python3', algo: 'ppo', episodes: 4, limit: 3_600, cores: ['0'], flags: {} },
  tasks: {
    cheetah: { env: 'cores/environments.py:cheetah', steps: 60_000 },
    'dm-cheetah': { env: 'cores/environments.py:dm_cheetah', steps: 40_000 },
    asterix: { env: 'cores/environments.py:asterix', steps: 60_000, episodes: 32 },
    stock: { env: 'tasks/stock.py:Stock', copy: 'tasks/stock.ts', steps: 200_000, episodes: 16 },
    module: { env: 'tasks/stock.ts', steps: 400_000, episodes: 32 },
    breakout: { env: 'tasks/breakout.ts', steps: 60_000, episodes: 32 },
    hopper: { env: 'cores/environments.py:hopper', steps: 60_000 },
    swimmer: { env: 'cores/environments.py:swimmer', steps: 1_000_000 },
    ant: { env: 'cores/environments.py:ant', steps: 40_000 },
    computing: { env: 'machines/computing.py:Computing', copy: 'machines/computing.ts', steps: 12_000 },
  },
  defaultTasks: ['cheetah', 'stock', 'module', 'breakout'],
  sides: {
    bare: { bare: true },
    'two-bare': { bare: true, cores: ['0', '1'] },
    typescript: { usesCopy: true },
    'one-core': {},
    'two-runs': { cores: ['0', '1'] },
    'two-cores': { cores: ['0,1'] },
    // On the other core, so that `--jobs 2` runs it beside `one-core`, and the machine's drift affects both alike.
    unevaluated: { cores: ['1'], flags: { eval_every: '0' } },
  },
  defaultSides: ['two-runs', 'two-cores'],
  seeds: { first: 1, count: 5 },
  figure: { name: 'stepsPerSecond', better: 'higher' },
  async measure(run) {
    const env = run.usesCopy ? run.copy : run.env
    if (env === undefined) return { figures: {} }
    const { figures, reports } = await pinned({ ...run, env })
    const each = reports.length > 1 ? reports.map((report, i) => [`return${i + 1}`, report.figures.finalReturn ?? Number.NaN]) : []
    return { figures: { ...figures, ...Object.fromEntries(each) } }
  },
  derive: (rows) => rows.filter(({ results }) => results.some(({ figures }) => 'stepsPerSecond' in figures)),
  overall(all) {
    const lines = [...Map.groupBy(all, ({ task }) => task)].map(([task, rows]) => {
      const rate = (side: string, seed: number): number =>
        side === ALLOWED
          ? 1 / (1 / rate('bare', seed) + 1 / rate('typescript', seed))
          : (rows.find((row) => row.side === side)?.results[seed]?.figures.stepsPerSecond ?? Number.NaN)
      const ratios = RATIOS.map(([over, under]) => rows[0]!.results.map((_, seed) => rate(over, seed) / rate(under, seed)))
      const returns = RETURNS.map(
        (side) => rows.find((row) => row.side === side)?.results.flatMap(({ figures }) => figures.finalReturn ?? []) ?? [],
      )
      return [task, ...[...ratios, ...returns].map(shown)]
    })
    return {
      text: markdownTable(['task', ...RATIOS.map((pair) => pair.join(' / ')), ...RETURNS.map((side) => `return of ${side}`)], lines),
    }
  },
}

/** The mean over the seeds with its standard error. Empty for a side that did not run. */
function shown(values: readonly number[]): string {
  const { mean, error } = meanWithError(values)
  if (Number.isNaN(mean)) return ''
  return values.length > 1 ? `${short(mean)} ± ${short(error)}` : short(mean)
}
