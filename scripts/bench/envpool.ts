/**
 * PPO on EnvPool's HalfCheetah with equal settings, on two cores: Stable-Baselines3, Sample Factory and Grapevine. It needs taskset, idle cores and
 * envpool. Sample Factory needs an older NumPy and Gymnasium, so its sides run if SAMPLE_FACTORY_PYTHON names an interpreter. README.md has the method.
 */
import { short } from '../../src/sim/compare/table.ts'
import { type PinnedRun, pinned } from './measures/pinned.ts'
import { median } from './runner/statistics.ts'
import type { Study } from './runner/study.ts'

interface PoolRun extends PinnedRun {
  readonly library: 'none' | 'grapevine' | 'sb3' | 'sample-factory'
  /** Of PyTorch. */
  readonly threads?: number
  /** Sample Factory in one process, or with a rollout worker, an inference worker and a learner. */
  readonly serial?: boolean
}

const { SAMPLE_FACTORY_PYTHON } = process.env

const SIDES = {
  bare: { library: 'none', steps: 50_000 },
  'sb3-one-thread': { library: 'sb3', threads: 1 },
  'sb3-two-threads': { library: 'sb3', threads: 2 },
  'sample-factory-serial': { library: 'sample-factory', serial: true },
  'sample-factory-async': { library: 'sample-factory', serial: false },
  grapevine: { library: 'grapevine' },
} as const

export const study: Study<PoolRun> = {
  setup: { script: 'cores/pool.py', python: 'python3', cores: ['0,1'], steps: 150_000 },
  tasks: { HalfCheetah: { env: 'HalfCheetah-v4' } },
  sides: SIDES,
  defaultSides: Object.keys(SIDES).filter((side) => SAMPLE_FACTORY_PYTHON !== undefined || !side.startsWith('sample-factory')),
  seeds: { first: 1, count: 1 },
  figure: { name: 'stepsPerSecond', better: 'higher' },
  async measure(run) {
    const python = (run.library === 'sample-factory' && SAMPLE_FACTORY_PYTHON) || run.python
    return { figures: (await pinned({ ...run, python })).figures }
  },
  overall(rows) {
    const rates = rows.map(({ side, results }) => ({ side, rate: median(results.map(({ figures }) => figures.stepsPerSecond!)) }))
    const ours = rates.find(({ side }) => side === 'grapevine')
    const [best] = rates.filter((each) => each !== ours && each.side !== 'bare').sort((a, b) => b.rate - a.rate)
    return { text: ours && best ? `grapevine / ${best.side}, the fastest other library: ${short(ours.rate / best.rate)}` : '' }
  },
}
