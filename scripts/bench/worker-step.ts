/** The microseconds of CPU time that a step takes in Python's workers, in `evaluate` and in training. It needs Linux, and Gymnasium with MuJoCo. */
import { execFileSync } from 'node:child_process'
import { inCheckout } from './measures/command.ts'
import { useBuiltPackage } from './python/package.ts'
import type { Run, Study } from './runner/study.ts'

export const study: Study<Run<'env' | 'steps' | 'python'>> = {
  setup: { python: 'python3' },
  tasks: {
    Swimmer: { env: 'Swimmer-v5', steps: 50_000 },
    Stock: { env: inCheckout('scripts/bench/tasks/stock.py'), steps: 200_000 },
  },
  seeds: { first: 1, count: 3 },
  figure: { name: 'ratio', better: 'lower' },
  async measure({ env, steps, seed, python }) {
    await useBuiltPackage()
    const words = [inCheckout('scripts/bench/python/worker.py'), env, String(steps), String(seed)]
    return { figures: JSON.parse(execFileSync(python, words, { encoding: 'utf8' })) }
  },
}
