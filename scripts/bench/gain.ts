/**
 * How many times fewer steps does each of N peers need than one alone, with nothing tuned for the task, and where do they end? PPO on tasks that no
 * preset knows, simulated with 5 ms a step and 20 ms from peer to peer. Every run goes on to the end of its schedules: peers that share rollouts make
 * as many steps together as one peer alone, peers that only average as many each.
 *
 *   npm run bench -- gain [--peers 2,4,8] [--ways defaults] [--seeds 3] [--seed 2] [--tasks lander,breakout,inverted,lake,pendulum] [--jobs 1]
 *     [--results gain.jsonl]
 *
 * --ways: `defaults` (no flag, so peers share rollouts), `near` (the same with 1 ms of latency), `trouble` (the defaults where 5 % of all messages are
 * lost, one peer is five times slower, and another is killed and replaced each minute), `apart` (peers only average, as untrusted ones do) and `expect`
 * (the same with --expect 8). Results are kept in --results as they come: the same command resumes.
 * --tasks also takes table, cartpole and acrobot.
 * inverted and lake need python3 with Gymnasium and MuJoCo. One way takes about an hour of one core.
 */
import { parseArgs } from 'node:util'
import { Kept } from '../../src/cli/compare/kept.ts'
import { runInProcesses } from '../../src/cli/compare/processes.ts'
import { type Cell, type CellResult, nameOf } from '../../src/sim/compare/cell.ts'
import { quantile } from '../../src/sim/compare/groups.ts'
import { EVALUATIONS_OF_A_RUN } from '../../src/sim/compare/limits.ts'
import { short } from '../../src/sim/compare/table.ts'
import { chosen, numberOf, numbersOf } from '../usage.ts'
import { type Task, tasksNamed } from './gain/tasks.ts'
import { meanWithError } from './learn/statistics.ts'
import { printTable } from './markdown.ts'

/** The first comes soon, because the smallest task is learned within a minute. */
const KILLS = Array.from({ length: 30 }, (_, minute) => ({ at: `${60 * minute + 10}s`, do: 'crash', peers: 0, for: '2s' }))

const WAYS: Readonly<Record<string, Cell['flags']>> = {
  defaults: {},
  near: { latency: '1ms' },
  trouble: { loss: '0.05', slow: '1:5', scenario: JSON.stringify(KILLS) },
  apart: { 'share-experience': 'none', outer: 'none' },
  expect: { 'share-experience': 'none', 'set.shrink': '8' },
}

interface Side {
  readonly way: string
  readonly nodes: number
}

const ALONE: Side = { way: 'defaults', nodes: 1 }

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      peers: { type: 'string', default: '2,4,8' },
      ways: { type: 'string', default: 'defaults' },
      seeds: { type: 'string', default: '3' },
      seed: { type: 'string', default: '2' },
      tasks: { type: 'string' },
      jobs: { type: 'string', default: '1' },
      results: { type: 'string', default: 'gain.jsonl' },
    },
  })
  const tasks = tasksNamed(values.tasks)
  const ways = values.ways.split(',').map((way) => chosen('ways', 'way', way, Object.keys(WAYS)))
  const swarms = ways.flatMap((way) => numbersOf(values, 'peers').map((nodes) => ({ way, nodes })))
  const seeds = Array.from({ length: numberOf(values, 'seeds') }, (_, i) => numberOf(values, 'seed') + i)
  const kept = new Kept<CellResult>(values.results)
  const resultOf = (cell: Cell) => kept.all.find((result) => nameOf(result.cell) === nameOf(cell))
  const cells = seeds.flatMap((seed) => tasks.flatMap((task) => [ALONE, ...swarms].map((side) => cellOf(task, side, seed))))
  const done = (result: CellResult) => {
    kept.add(result)
    const { env, nodes, seed } = result.cell
    console.log(JSON.stringify({ env, nodes, seed, sustained: result.sustained, finalReturn: result.finalReturn }))
  }
  const failed = (error: Error) => {
    throw error
  }
  const missing = cells.filter((cell) => resultOf(cell) === undefined)
  await runInProcesses(missing, numberOf(values, 'jobs'), { done, failed }, new AbortController().signal)
  const resultsOf = (task: Task, side: Side) => seeds.map((seed) => resultOf(cellOf(task, side, seed))!)
  const names = tasks.map(({ name }) => name)
  const label = ({ nodes, way }: Side) => (nodes === 1 ? 'one peer' : `${nodes} peers, ${way}`)
  for (const [title, measure] of [
    ['times fewer steps of each', 'sustained'],
    ['times sooner', 'sustainedSeconds'],
  ] as const) {
    const needed = (task: Task, side: Side) =>
      quantile(
        resultsOf(task, side).map((result) => result[measure] ?? Number.POSITIVE_INFINITY),
        0.5,
      )
    const rows = swarms.map((side) => {
      const times = tasks.map((task) => needed(task, ALONE) / needed(task, side))
      return [label(side), ...[...times, quantile(times, 0.5)].map(short)]
    })
    printTable([title, ...names, 'median'], [['one peer needs', ...tasks.map((task) => short(needed(task, ALONE))), '-'], ...rows])
  }
  const end = (task: Task, side: Side) => {
    const { mean, error } = meanWithError(resultsOf(task, side).map(({ finalReturn }) => finalReturn))
    return seeds.length === 1 ? short(mean) : `${short(mean)} ± ${Number(error.toPrecision(2))}`
  }
  const ends = [ALONE, ...swarms].map((side) => [label(side), ...tasks.map((task) => end(task, side))])
  printTable(['final return ± standard error', ...names], ends)
}

function cellOf({ env, threshold, horizon, episodes }: Task, { way, nodes }: Side, seed: number): Cell {
  const flags = { latency: '20ms', 'set.maxStepsPerSecond': '200', 'set.horizonSteps': String(horizon), ...WAYS[way] }
  const steps = Math.ceil(horizon / ('share-experience' in flags ? 1 : nodes))
  // As often in all: what several peers learn in a while one needs longer for.
  const evalEvery = Math.ceil(horizon / EVALUATIONS_OF_A_RUN / nodes)
  return { algo: 'ppo', env, nodes, seed, flags, steps, evalEvery, episodes, threshold, whole: true }
}
