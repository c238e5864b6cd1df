/**
 * Grapevine on a GPU, beside its own CPU engine and beside PyTorch and Stable-Baselines3 on that GPU. gpu/README.md has the method.
 * Each measurement is printed when it ends. One that fails does not stop the others, and the exit code is then 1.
 *
 *   --rows A,B        updates (or nature and dense alone), pong, sac (default: all)
 *   --sides A,B       rival, cpu, gpu, defaults (default: all)
 *   --seconds S       how long each side of pong and sac trains (default: 60)
 *   --seed N          default: 1000
 *   --set KEY=VALUE   for Grapevine's sides of pong and sac; repeatable
 *   --engine NAME     of the side gpu: webgpu (default), or wasm to try the benchmark without a GPU, which also puts the rivals on the CPU
 *   --python FILE     a Python with gpu/requirements.txt (default: python3)
 */
import { parseArgs } from 'node:util'
import { short } from '../../src/sim/compare/table.ts'
import { messageOf } from '../../src/util/errors.ts'
import { chosen, Misuse, numberOf } from '../usage.ts'
import { type Measurement, type Options, SIDES, TASKS } from './gpu/tasks.ts'
import { report } from './runner/report.ts'
import type { Row } from './runner/study.ts'

const GROUPS: Readonly<Record<string, readonly string[]>> = { updates: ['nature', 'dense'] }

const TEXT = { type: 'string' } as const
const FLAGS = {
  rows: { ...TEXT, default: Object.keys(TASKS).join() },
  sides: { ...TEXT, default: SIDES.join() },
  seconds: { ...TEXT, default: '60' },
  seed: { ...TEXT, default: '1000' },
  set: { ...TEXT, multiple: true },
  engine: { ...TEXT, default: 'webgpu' },
  python: { ...TEXT, default: 'python3' },
} as const

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({ args, options: FLAGS })
  const known = Object.keys({ ...GROUPS, ...TASKS })
  const tasks = new Set(values.rows.split(',').flatMap((name) => GROUPS[name] ?? chosen('rows', 'row', name, known)))
  const sides = values.sides.split(',').map((name) => chosen('sides', 'side', name, SIDES))
  const options: Options = {
    seconds: numberOf(values, 'seconds'),
    seed: numberOf(values, 'seed'),
    set: values.set ?? [],
    engine: chosen('engine', 'engine', values.engine, ['webgpu', 'wasm']),
    python: values.python,
  }
  if (options.seconds <= 0) throw new Misuse(`--seconds must be above 0, not ${values.seconds}`)
  const tables: string[] = []
  for (const task of tasks) {
    const { figure, measures } = TASKS[task]!
    const rows: Row[] = []
    for (const [side, measure] of Object.entries(measures))
      if (sides.includes(side)) rows.push(...(await printed(task, side, () => measure(options))))
    if (rows.length > 0) tables.push(report({ figure }, rows))
  }
  for (const table of tables) console.log(`\n${table}`)
}

/** Returns the measurement's row, or none if it failed. */
async function printed(task: string, side: string, measure: () => Promise<Measurement>): Promise<Row[]> {
  try {
    const { figures, notes } = await measure()
    const shown = Object.entries(figures).map(([name, value]) => `${name} ${short(value)}`)
    console.log([`${task}, ${side}: ${shown.join(', ')}`, ...notes].join('\n  '))
    return [{ task, side, results: [{ figures }] }]
  } catch (error) {
    console.log(`${task}, ${side} failed: ${messageOf(error)}`)
    process.exitCode = 1
    return []
  }
}
