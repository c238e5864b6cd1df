/**
 * Wall time until HalfCheetah-v5 sustains a return: one process on one core, and two processes on two, with the defaults. Seconds count from the first
 * step. The creator keeps its replica every 2,048 steps of the swarm, and these are evaluated after the run, with one episode each.
 *
 *   npm run bench -- two-cores [--seeds 3] [--seed 1] [--threshold 3000] [--steps 200000] [--file two-cores.jsonl]
 *
 * --steps are those of all peers together. Runs that --file holds are not made again. It needs taskset, python3 with MuJoCo, and 6 minutes of idle cores.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { planHere } from '../../src/cli/compare/task.ts'
import { type Cell, evaluatorFor } from '../../src/sim/compare/cell.ts'
import { Sustained } from '../../src/sim/compare/sustained.ts'
import { numberOf } from '../usage.ts'
import { Kept } from './kept.ts'
import { median } from './learn/statistics.ts'
import { BenchPeer } from './machines/peer.ts'
import { printTable } from './markdown.ts'
import { recordedReplica } from './swarm/recorder.ts'

const RECORDER = join(import.meta.dirname, 'swarm/recorder.ts')
const EVALUATION_STEPS = 2_048

/** Milliseconds between two looks at the creator: until its first step, and afterwards, when looking would take its time. */
const FIRST_LOOK_MS = 50
const LOOK_MS = 1_000

interface Run {
  readonly nodes: number
  readonly seed: number
  /** Null: not sustained. */
  readonly seconds: number | null
  /** Of the creator, over the whole run. */
  readonly stepsPerSecond: number
  readonly commonRounds: number
}

export async function main(args: string[]): Promise<void> {
  const text = (value: string) => ({ type: 'string', default: value }) as const
  const options = { seeds: text('3'), seed: text('1'), threshold: text('3000'), steps: text('200000'), file: { type: 'string' } } as const
  const { values } = parseArgs({ args, options })
  const kept = new Kept<Run>(values.file)
  const seeds = Array.from({ length: numberOf(values, 'seeds') }, (_, i) => numberOf(values, 'seed') + i)
  const task = { algo: 'ppo', env: 'gym:HalfCheetah-v5', flags: {}, episodes: 1, threshold: numberOf(values, 'threshold') }
  for (const seed of seeds) {
    for (const nodes of [1, 2]) {
      if (kept.all.some((one) => one.nodes === nodes && one.seed === seed)) continue
      kept.add(await run({ ...task, nodes, seed, steps: numberOf(values, 'steps') / nodes, evalEvery: EVALUATION_STEPS / nodes }))
    }
  }
  const [one, two] = [1, 2].map((nodes) =>
    median(kept.all.filter((run) => run.nodes === nodes && seeds.includes(run.seed)).map(({ seconds }) => seconds ?? Infinity)),
  ) as [number, number]
  printTable(['median seconds, one process', 'two processes', 'times sooner'], [[one, two, one / two].map((value) => value.toFixed(2))])
}

async function run(cell: Cell): Promise<Run> {
  const { replicas, beganMs, ...figures } = await train(cell)
  const plan = await planHere(cell)
  const evaluate = await evaluatorFor(plan, cell)
  const returns = new Sustained(plan.threshold)
  const reached = replicas.find((replica, index) => returns.add(index, evaluate(replica, index)))
  return { nodes: cell.nodes, seed: cell.seed, seconds: reached === undefined ? null : (reached.atMs - beganMs) / 1_000, ...figures }
}

async function train({ env, nodes, seed, steps, evalEvery }: Cell) {
  const together = ['--wait-for-peers', `${nodes - 1}`]
  const flags = ['--env', env, '--algo', 'ppo', '--seed', `${seed}`, '--eval-every', `${evalEvery}`, ...together]
  const creator = BenchPeer.start(flags, nodes === 1 ? ['taskset', '-c', '0'] : [], RECORDER)
  const all = [creator]
  try {
    const command = await creator.joinCommand()
    while (all.length < nodes) all.push(BenchPeer.paste(command, together))
    while ((await creator.status()).steps === 0) await sleep(FIRST_LOOK_MS)
    const beganMs = Date.now()
    while ((await creator.status()).steps < steps) await sleep(LOOK_MS)
    const last = await creator.status()
    const stepsPerSecond = Math.round((1_000 * last.steps) / (Date.now() - beganMs))
    // The newest may be half written.
    const count = readdirSync(creator.dataDir).filter((name) => name.startsWith('replica-')).length - 1
    const replicas = await Promise.all(Array.from({ length: count }, (_, index) => recordedReplica(creator.dataDir, index)))
    return { replicas, beganMs, stepsPerSecond, commonRounds: last.counters.commonRounds ?? 0 }
  } finally {
    await Promise.all(all.map((peer) => peer.stop()))
  }
}
