/**
 * A program in Python as a peer. PYTHON has PyTorch, for the study Stable-Baselines3 as well.
 *
 *   npm run bench -- python [--python python3] [--rounds 10] [--seconds 4]
 *
 * What a loop with 100 thousand parameters loses to its daemon: steps of its optimiser a second, alone and in a swarm of two in turn; medians. The
 * machine must have nothing else to do, and a core for the daemon.
 *
 *   npm run bench -- python --study lander|pendulum [--steps 200000] [--seeds 3] [--seed 1] [--peers 4] [--rates 0.5,1,2] [--file study.jsonl]
 *
 * What others gain a loop: mean returns over steps per process, of one alone with each of these times the zoo's learning rate, and of a swarm with the
 * zoo's. LunarLander-v3 is learned by PPO, Pendulum-v1 by SAC. Each line of JSON is one run; those that --file holds are not made again.
 *
 *   npm run bench -- python --large 50000000
 *
 * Two loops of so many parameters, with NumPy alone: what they are told with the default --max-memory, and how they join and mix with the one that the
 * message names. It takes 250 bytes of memory for each parameter, and reads the daemons' peak memory from Linux's /proc.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { chosen, Misuse, numberOf, numbersOf } from '../usage.ts'
import { median } from './learn/statistics.ts'
import { type PythonProgram, startPython } from './python/program.ts'
import { runStudy } from './python/study.ts'

const FOLDER = join(import.meta.dirname, 'python')

export async function main(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      python: { type: 'string', default: 'python3' },
      rounds: { type: 'string', default: '10' },
      seconds: { type: 'string', default: '4' },
      study: { type: 'string' },
      large: { type: 'string' },
      steps: { type: 'string', default: '200000' },
      seeds: { type: 'string', default: '3' },
      seed: { type: 'string', default: '1' },
      peers: { type: 'string', default: '4' },
      rates: { type: 'string', default: '0.5,1,2' },
      file: { type: 'string' },
    },
  })
  const { python } = values
  if (values.large !== undefined) return large(python, numberOf(values, 'large'))
  if (values.study === undefined) return speed(python, numberOf(values, 'rounds'), numberOf(values, 'seconds'))
  const task = chosen('study', 'task', values.study, ['lander', 'pendulum'])
  const [steps, peers, rates] = [numberOf(values, 'steps'), numberOf(values, 'peers'), numbersOf(values, 'rates')]
  const first = numberOf(values, 'seed')
  const seeds = Array.from({ length: numberOf(values, 'seeds') }, (_, i) => first + i)
  console.log(await runStudy({ task, steps, seeds, peers, rates, file: values.file }, (words) => started(python, 'study.py', words)))
}

async function speed(python: string, rounds: number, seconds: number): Promise<void> {
  const other = await started(python, 'loop.py', [])
  const loop = await started(python, 'loop.py', [other.first, rounds, seconds])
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

async function started(python: string, script: string, args: readonly unknown[]): Promise<PythonProgram> {
  const program = await startPython(python, join(FOLDER, script), args.map(String))
  if (program !== null) return program
  throw new Misuse(`${script} ended before it learned; name a Python that has PyTorch and Stable-Baselines3 with --python`)
}
