/**
 * Which kernels a process chooses, over many starts in a row: on an unchanged machine it should be the same build each time.
 *
 *   npm run bench -- kernels [--starts 10]
 *
 * Prints a line for each start on stderr, with the processor time that measuring and compiling took, and one JSON object on stdout.
 */
import { execFileSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { rankKernels } from '../../src/engines/wasm/builds.ts'
import { numberOf } from '../usage.ts'
import { median } from './runner/statistics.ts'

interface Start {
  readonly build: string
  readonly milliseconds: number
}

export async function main(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { starts: { type: 'string', default: '10' } } })
  const starts: Start[] = []
  for (let i = 0; i < numberOf(values, 'starts'); i++) {
    const start = JSON.parse(execFileSync(process.execPath, [...process.execArgv, import.meta.filename], { encoding: 'utf8' })) as Start
    console.error(`${start.build.padEnd(14)}${start.milliseconds.toFixed(0)} ms`)
    starts.push(start)
  }
  const chosen: Record<string, number> = {}
  for (const { build } of starts) chosen[build] = (chosen[build] ?? 0) + 1
  const milliseconds = median(starts.map((start) => start.milliseconds))
  console.log(JSON.stringify({ chosen, milliseconds }))
}

/** In a process of its own. */
function choose(): Start {
  const before = process.cpuUsage()
  const [build] = rankKernels()
  const { user, system } = process.cpuUsage(before)
  return { build: build!, milliseconds: (user + system) / 1e3 }
}

if (import.meta.main) console.log(JSON.stringify(choose()))
