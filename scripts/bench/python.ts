/**
 * A program in Python as a peer. PYTHON has PyTorch.
 *
 *   npm run bench -- python [--python python3] [--rounds 10] [--seconds 4]
 *
 * What a loop with 100 thousand parameters loses to its daemon: steps of its optimiser a second, alone and in a swarm of two in turn; medians. The
 * machine must have nothing else to do, and a core for the daemon.
 *
 *   npm run bench -- python --large 50000000
 *
 * Two loops of so many parameters, with NumPy alone: what they are told with the default --max-memory, and how they join and mix with the one that the
 * message names. It takes 250 bytes of memory for each parameter, and reads the daemons' peak memory from Linux's /proc.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Misuse, numberOf } from '../usage.ts'
import { requirePython } from './python/program.ts'
import { median } from './runner/statistics.ts'

const FOLDER = join(import.meta.dirname, 'python')

export async function main(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      python: { type: 'string', default: 'python3' },
      rounds: { type: 'string', default: '10' },
      seconds: { type: 'string', default: '4' },
      large: { type: 'string' },
    },
  })
  const { python } = values
  if (values.large !== undefined) return large(python, numberOf(values, 'large'))
  return speed(python, numberOf(values, 'rounds'), numberOf(values, 'seconds'))
}

async function speed(python: string, rounds: number, seconds: number): Promise<void> {
  const other = await requirePython(python, 'python/loop.py', [])
  const loop = await requirePython(python, 'python/loop.py', [other.first, rounds, seconds])
  const { alone, together, mixes } = JSON.parse((await loop.lines.next()).value) as Record<'alone' | 'together', number[]> & {
    mixes: number
  }
  other.child.kill()
  const [stepsAlone, stepsTogether] = [alone, together].map((speeds) => Math.round(median(speeds)))
  const kept = `${(100 * median(together.map((each, round) => each / alone[round]!))).toFixed(1)} %`
  console.log(JSON.stringify({ parameters: Number(loop.first), stepsAlone, stepsTogether, kept, mixes }, null, 1))
}

function large(python: string, parameters: number): void {
  const env = { ...process.env, PYTHONPATH: join(import.meta.dirname, '../../src/python') }
  const { status } = spawnSync(python, [join(FOLDER, 'large.py'), String(parameters)], { stdio: 'inherit', env })
  if (status === null) throw new Misuse(`${python} did not run to its end; name a Python that has NumPy with --python`)
  if (status !== 0) throw new Error('The two loops did not join and mix.')
}
