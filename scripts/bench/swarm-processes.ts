/**
 * Is the simulator right about swarms? The speed-up of real daemons on loopback, each held to the same steps per second, beside that of simulated
 * swarms of the same settings: running freely at the same pace, and in lock step.
 *
 *   npm run bench -- swarm-processes [--nodes 1,8] [--seeds 5] [--algo a2c] [--env CartPole-v1] [--steps-per-second 1000] [--steps 100000]
 *     [--eval-every 256] [--threshold 475] [--alone NAME=VALUE ...] [--together NAME=VALUE ...] [--file processes.json]
 *     [--processes-only]
 *
 * Measured as `bench -- swarm` does: steps of a peer until the mean of 8 evaluations in a row reaches the threshold; here the founder is
 * evaluated, at most ten times a second. --alone and --together are flags for one peer and for several. Training begins when all have joined, and
 * so do the seconds. Runs that --file holds already are not made again. --processes-only, for wall time on few cores, simulates nothing, trains for all
 * --steps, and evaluates afterwards.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { planHere, runHere } from '../../src/cli/compare/task.ts'
import { namedSource } from '../../src/envs/source.ts'
import { PROGRESS_INTERVAL_MS } from '../../src/learn/limits.ts'
import type { Cell } from '../../src/sim/compare/cell.ts'
import { Sustained } from '../../src/sim/compare/sustained.ts'
import { TestDaemon } from '../../test/support/daemon.ts'
import { numberOf, numbersOf } from '../usage.ts'
import { Kept } from './kept.ts'
import { median } from './learn/statistics.ts'
import { assignment } from './swarm/assignment.ts'
import type { Judgement } from './swarm/judge.ts'

const RECORDER = join(import.meta.dirname, 'swarm/recorder.ts')
const JUDGE = join(import.meta.dirname, 'swarm/judge.ts')

/** A swarm that is not complete by then, or does not train, has failed. */
const PATIENCE_MS = 120_000

export interface Outcome {
  readonly nodes: number
  readonly seed: number
  /** Steps of a peer until the threshold was held; null: not within --steps. */
  readonly real: number | null
  readonly free: number | null
  readonly lockstep: number | null
  /** Of the founder, while it trained. */
  readonly stepsPerSecond: number
  /** Wall time of the processes from the first step until the threshold was held, or the steps were over. */
  readonly seconds: number
}

const SIDES = [
  ['real', 'processes'],
  ['free', 'simulated at that pace'],
  ['lockstep', 'simulated in lock step'],
] as const
type Side = (typeof SIDES)[number][0]

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      nodes: { type: 'string', default: '1,8' },
      seeds: { type: 'string', default: '5' },
      algo: { type: 'string', default: 'a2c' },
      env: { type: 'string', default: 'CartPole-v1' },
      'steps-per-second': { type: 'string', default: '1000' },
      steps: { type: 'string', default: '100000' },
      'eval-every': { type: 'string', default: '256' },
      threshold: { type: 'string' },
      alone: { type: 'string', multiple: true, default: [] },
      together: { type: 'string', multiple: true, default: [] },
      file: { type: 'string' },
      'processes-only': { type: 'boolean', default: false },
    },
  })
  const { algo, env } = values
  const steps = numberOf(values, 'steps')
  const given = values.threshold === undefined ? null : numberOf(values, 'threshold')
  const { threshold } = await planHere({ algo, env, nodes: 1, seed: 1, flags: {}, steps, evalEvery: steps, threshold: given })
  const counts = numbersOf(values, 'nodes')
  const pace = numberOf(values, 'steps-per-second')
  // A daemon evaluates when it hears of its learner's progress, which is not always.
  const evalEvery = Math.max(numberOf(values, 'eval-every'), (pace * PROGRESS_INTERVAL_MS) / 1_000)
  const kept = new Kept<Outcome>(values.file)
  const outcomes = kept.all
  for (const nodes of counts) {
    const flags = Object.fromEntries((nodes === 1 ? values.alone : values.together).map(assignment))
    for (let seed = 1; seed <= numberOf(values, 'seeds'); seed++) {
      if (outcomes.some((done) => done.nodes === nodes && done.seed === seed)) continue
      const cell = { algo, env, nodes, seed, flags, steps, evalEvery, threshold }
      if (values['processes-only']) {
        kept.add({ nodes, seed, lockstep: null, free: null, ...(await real(cell, pace, true)) })
        continue
      }
      const { sustained: lockstep } = await runHere(cell)
      const atPace = { ...flags, mode: 'free', 'set.maxStepsPerSecond': `${pace}` }
      // One peer alone waits for nobody, whatever the mode.
      const free = nodes === 1 ? lockstep : (await runHere({ ...cell, flags: atPace })).sustained
      kept.add({ nodes, seed, lockstep, free, ...(await real(cell, pace)) })
    }
  }
  console.log(processesTable(outcomes, counts))
}

/** A row for each number of peers; speed-ups are over the first row, which has none. */
export function processesTable(outcomes: readonly Outcome[], counts: readonly number[]): string {
  const of = (nodes: number, key: Side | 'seconds') =>
    median(outcomes.filter((run) => run.nodes === nodes).map((run) => run[key] ?? Number.POSITIVE_INFINITY))
  const rows = counts.map((nodes, i) => {
    const speedUps = SIDES.map(([side]) => of(counts[0]!, side) / of(nodes, side))
    const reached = speedUps.slice(1).map((simulated) => speedUps[0]! / simulated)
    const ratios = [...speedUps, ...reached].map((ratio) => (i === 0 || Number.isNaN(ratio) ? '-' : ratio.toFixed(2)))
    return [nodes, of(nodes, 'seconds'), ...SIDES.map(([side]) => of(nodes, side)), ...ratios]
  })
  const names = SIDES.map(([, name]) => name)
  const columns = [
    ...['peers', 'seconds, processes', ...names.map((name) => `steps per peer, ${name}`), ...names.map((name) => `speed-up, ${name}`)],
    ...names.slice(1).map((name) => `processes' speed-up over that ${name}`),
  ]
  return [columns, columns.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

/** One swarm of daemons, from the start to the steps at which its founder held the threshold. `judgesAfter`: once the daemons have ended. */
async function real(cell: Cell, stepsPerSecond: number, judgesAfter = false) {
  const { algo, env, nodes, seed, flags, steps, evalEvery, threshold } = cell
  const endings: (() => Promise<void>)[] = []
  const context = { after: (ending: () => Promise<void>) => endings.push(ending) } as never
  const limitMs = PATIENCE_MS + (1_500 * steps) / stepsPerSecond
  const own = [
    ...['--no-http', '--wait-for-peers', `${nodes - 1}`, '--until', `minutes=${Math.ceil((PATIENCE_MS + limitMs) / 60_000)}`],
    ...['--set', 'minPeriodMs=0'],
  ]
  const chosen = Object.entries(flags).flatMap(([name, value]) =>
    name.startsWith('set.') ? ['--set', `${name.slice(4)}=${value}`] : [`--${name}`, value],
  )
  const task = namedSource(env) !== null ? ['--env', env] : []
  const run = ['--algo', algo, '--env', env, '--seed', `${seed}`, '--eval-every', `${evalEvery}`, ...chosen]
  try {
    const founder = TestDaemon.spawn(context, ['start', ...run, ...own], { stepsPerSecond, launcher: RECORDER })
    const daemons = [founder]
    const { addresses } = await founder.event('listening', PATIENCE_MS)
    while (daemons.length < nodes) {
      const joiner = TestDaemon.spawn(context, ['join', addresses[0]!, ...task, ...own], { stepsPerSecond })
      daemons.push(joiner)
      await joiner.event('joined', PATIENCE_MS)
    }
    const begunMs = Date.now()
    const stopped = founder
      .event('evaluation', limitMs, (evaluation) => evaluation.steps >= steps)
      .then(() => Promise.all(daemons.map((daemon) => daemon.kill())))
    // It rejects where the threshold was held before that.
    stopped.catch(() => undefined)
    if (judgesAfter) await stopped
    const returns = new Sustained(threshold!)
    const judge = startJudge(cell, founder.dataDir)
    endings.push(judge.stop)
    let [held, reached, atMs]: [number | null, number, number] = [null, 0, begunMs]
    for (let index = 0; held === null && reached < steps; index++) {
      const evaluation = await founder.event('evaluation', limitMs, (event) => event.steps > reached)
      reached = evaluation.steps
      const judged = await judge.judge(index)
      atMs = judged.atMs
      if (returns.add(reached, judged.meanReturn)) held = reached
    }
    const seconds = Math.round((atMs - begunMs) / 100) / 10
    const rates = founder.all('stats').flatMap(({ stepsPerSecond: rate }) => (rate !== null && rate > 0 ? rate : []))
    return { real: held, stepsPerSecond: Math.round(median(rates)), seconds }
  } finally {
    for (const ending of endings.reverse()) await ending()
  }
}

function startJudge(cell: Cell, dataDir: string) {
  const process = fork(JUDGE, [JSON.stringify(cell), dataDir])
  const exit = once(process, 'exit')
  const died = exit.then(([code]) => Promise.reject(new Error(`The process that evaluates replicas left with ${code}.`)))
  died.catch(() => undefined)
  return {
    async judge(index: number): Promise<Judgement> {
      const answer = once(process, 'message')
      process.send(index)
      const [judgement] = await Promise.race([answer, died])
      return judgement
    },
    async stop(): Promise<void> {
      process.kill()
      await exit
    },
  }
}
