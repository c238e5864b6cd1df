/**
 * The seconds of a whole call with the built package: Python's `train` on four robots and the README's corridor, split into before, in
 * and after training, and the README's two corridor programs from start to exit. `Id`, `File` and `Lambda` are Swimmer in those forms. The task `Ctrl-C` interrupts Swimmer halfway, and
 * takes the seconds until the call returns with its verdict.
 * It needs idle cores, and Gymnasium with MuJoCo.
 */
import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { scratchFolder } from '../../test/support/scratch.ts'
import { inCheckout } from './measures/command.ts'
import { useBuiltPackage } from './python/package.ts'
import type { Run, Study } from './runner/study.ts'

/** The README's files, each with a text that only its code block has. */
const PROGRAMS = { 'corridor.ts': '// corridor.ts', 'train.ts': '// train.ts', 'train.py': 'class Corridor(gym.Env)' }

function readmeProject(): string {
  const folder = scratchFolder()
  const blocks = readFileSync(inCheckout('README.md'), 'utf8').split(/^```.*\n/m)
  for (const [name, text] of Object.entries(PROGRAMS)) writeFileSync(join(folder, name), blocks.find((block) => block.includes(text))!)
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}')
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(inCheckout('dist'), join(folder, 'node_modules/grapevine-rl'))
  return folder
}

export const study: Study<Run<'env' | 'steps' | 'python'>> = {
  setup: { steps: 100_000, python: 'python3' },
  tasks: {
    Corridor: { env: 'Corridor', steps: 10_000 },
    ...Object.fromEntries(
      ['Swimmer-v5', 'Hopper-v5', 'HalfCheetah-v5', 'Walker2d-v5', 'Ctrl-C', 'train.ts', 'train.py'].map((env) => [env, { env }]),
    ),
    // Swimmer-v5 is given as an instance.
    ...Object.fromEntries(['Id', 'File', 'Lambda'].map((form) => [form, { env: form }])),
  },
  seeds: { first: 1, count: 3 },
  figure: { name: 'seconds', better: 'lower' },
  async measure({ env, steps, seed, python }) {
    await useBuiltPackage()
    const words = env in PROGRAMS ? [env] : [join(import.meta.dirname, 'python/call.py'), env, String(steps), String(seed)]
    const cwd = readmeProject()
    const beganMs = performance.now()
    const { stdout } = await promisify(execFile)(env.endsWith('.ts') ? process.execPath : python, words, { cwd })
    return { figures: env in PROGRAMS ? { seconds: (performance.now() - beganMs) / 1_000 } : JSON.parse(stdout) }
  },
}
