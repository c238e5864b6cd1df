/**
 * Steps a second of `grapevine.train` with its defaults on one core and on two, beside a bare Python loop that only steps the environment, on one.
 * The other sides fix the number of workers on two cores. It needs Linux, MuJoCo and idle cores; --env takes any Gymnasium id.
 */
import { scratchFolder } from '../../test/support/scratch.ts'
import { descendants } from './measures/cpu.ts'
import { proportionalMegabytes } from './measures/memory.ts'
import { useBuiltPackage } from './python/package.ts'
import { nextLine, requirePython } from './python/program.ts'
import type { Result, Run, Study } from './runner/study.ts'

/** Milliseconds between two readings of the memory, each of which walks the processes' page tables. */
const LOOK_MS = 2_000

interface Side {
  readonly trains: boolean
  readonly cores: number
  /** null: the default. */
  readonly processes: number | null
}

export const study: Study<Run<'env' | 'steps' | 'python'> & Side> = {
  setup: { env: 'HalfCheetah-v5', steps: 300_000, python: 'python3', trains: true, cores: 2, processes: null },
  sides: {
    bare: { trains: false, cores: 1 },
    'one-core': { cores: 1 },
    'two-cores': {},
    'one-worker': { processes: 1 },
    'two-workers': { processes: 2 },
  },
  defaultSides: ['bare', 'one-core', 'two-cores'],
  seeds: { first: 1, count: 3 },
  figure: { name: 'stepsPerSecond', better: 'higher' },
  async measure(run) {
    if (run.trains) useBuiltPackage()
    const program = await requirePython(run.python, 'bridge/run.py', [JSON.stringify(run), scratchFolder()])
    let megabytes = 0
    const watch = setInterval(() => {
      megabytes = Math.max(megabytes, proportionalMegabytes(descendants()))
    }, LOOK_MS)
    const speed = await nextLine<Result['figures']>(program).finally(() => clearInterval(watch))
    return { figures: { ...speed, megabytes, ...(run.trains && (await nextLine<Result['figures']>(program))) } }
  },
}
