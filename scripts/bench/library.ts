/**
 * `train` beside the command line, each as a process of the built package: its seconds from start to exit, its steps per second while it
 * trains, and the return of its summary. `train` gets the environment as a `file`, or as a `function` that lives in the program's thread.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'
import type { Run, Study } from './runner/study.ts'

interface LibraryRun extends Run<'env' | 'steps'> {
  readonly given: 'command' | 'file' | 'function'
  readonly before?: string
}

export const study: Study<LibraryRun> = {
  setup: {},
  tasks: { stock: { env: 'tasks/stock.ts', steps: 500_000 }, waiting: { env: 'tasks/waiting.ts', steps: 30_000 } },
  sides: {
    command: { given: 'command' },
    file: { given: 'file' },
    function: { given: 'function' },
    before: { given: 'command', before: '' },
  },
  applies: (task, side) => task === 'stock' || side !== 'before',
  seeds: { first: 1, count: 5 },
  figure: { name: 'seconds', better: 'lower' },
  async measure(run) {
    const dataDir = mkdtempSync(join(tmpdir(), 'grapevine-bench-'))
    const beganMs = performance.now()
    const child = spawn(process.execPath, wordsOf(run, dataDir), { stdio: ['ignore', 'pipe', 'inherit'] })
    const closed = once(child, 'close')
    const progress: { readonly steps: number; readonly ms: number }[] = []
    let mean = Number.NaN
    for await (const line of createInterface({ input: child.stdout })) {
      const event = JSON.parse(line)
      if (event.event === 'stats') progress.push({ steps: event.steps, ms: performance.now() })
      if (event.event === 'summary') mean = event.mean
    }
    const [code] = await closed
    const seconds = (performance.now() - beganMs) / 1_000
    rmSync(dataDir, { recursive: true, force: true })
    if (code !== 0) throw new Error(`The run exited with code ${code}.`)
    // The last report may come after the final evaluation.
    const during = progress.filter(({ steps }) => steps < run.steps)
    const [first, last] = [during[0], during.at(-1)]
    const stepsPerSecond = first && last ? (1_000 * (last.steps - first.steps)) / (last.ms - first.ms) : Number.NaN
    return { figures: { seconds, stepsPerSecond, return: mean } }
  },
}

function wordsOf({ env, steps, seed, given, before }: LibraryRun, dataDir: string): string[] {
  const [lib, file] = [join(before ?? join(import.meta.dirname, '../..'), 'dist/lib'), resolve(import.meta.dirname, env)]
  if (given === 'command')
    return [
      join(lib, 'cli/grapevine.cjs'),
      'start',
      `--env=${file}`,
      `--until=steps=${steps}`,
      `--seed=${seed}`,
      `--data-dir=${dataDir}`,
      '--json',
    ]
  const program = `
    const { train } = await import('${pathToFileURL(join(lib, 'index.js'))}')
    const env = ${given === 'file' ? JSON.stringify(file) : `await import('${pathToFileURL(file)}')`}
    const callback = ({ steps }) => console.log(JSON.stringify({ event: 'stats', steps }))
    const { summary } = await train(env, { ...${JSON.stringify({ steps, seed, dataDir })}, callback, verbose: false })
    console.log(JSON.stringify({ event: 'summary', mean: summary.mean }))`
  return ['--input-type=module', '--eval', program]
}
