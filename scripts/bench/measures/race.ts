/**
 * One peer and simulated swarms on a task without a threshold. Every run makes all its steps. The target is chosen afterwards, and each side, the single
 * peer included, is charged what it had spent when it first sustained that target.
 */
import { planHere } from '../../../src/cli/compare/task.ts'
import { evaluatorFor, replicaOf } from '../../../src/sim/compare/cell.ts'
import { EVALUATIONS_OF_A_RUN } from '../../../src/sim/compare/limits.ts'
import { mostHeld, Sustained } from '../../../src/sim/compare/sustained.ts'
import type { SimulatedNode } from '../../../src/sim/node.ts'
import { runSimulation } from '../../../src/sim/simulate.ts'
import { Misuse } from '../../usage.ts'
import { curvesOf } from '../runner/report.ts'
import type { Result, Row, Run } from '../runner/study.ts'
import { CpuWatch, descendants } from './cpu.ts'
import { cellOf } from './simulated.ts'

/** `steps`: of one peer alone, and of everybody's schedules. */
export type RaceRun = Run<'env' | 'peers' | 'steps' | 'episodes' | 'flags'>

/** A swarm makes the single peer's steps once for each peer, up to so many times. */
const MAX_BUDGETS = 4

/** PPO, judged by its first peer. CPU time includes environment workers, but neither evaluations nor signatures and encryption. */
export async function race(run: RaceRun): Promise<Result> {
  const { peers } = run
  const steps = (run.steps * Math.min(peers, MAX_BUDGETS)) / peers
  const evalEvery = run.steps / EVALUATIONS_OF_A_RUN / peers
  const cell = cellOf({ ...run, algo: 'ppo', flags: { 'set.horizonSteps': String(run.steps), ...run.flags }, whole: true })
  const plan = await planHere(cell)
  const evaluate = await evaluatorFor(plan, cell)
  const over = new AbortController()
  const curve: [steps: number, meanReturn: number, cpuSeconds: number, virtualSeconds: number][] = []
  /** For each peer, replacements too: when it was first seen, and the share of its time since then that it waited. */
  const lives = new Map<object, { readonly fromMs: number; readonly waiting: number }>()
  let began: { readonly cpu: CpuWatch; readonly atMs: number }
  const onSwarm = ([first]: readonly SimulatedNode[]) => {
    began = { cpu: new CpuWatch(descendants()), atMs: first!.clock.now() }
  }
  const look = (nodes: readonly SimulatedNode[]) => {
    if (over.signal.aborted) return
    const [made, nowMs] = [nodes[0]!.core!.steps, nodes[0]!.clock.now()]
    for (const peer of nodes.flatMap((node) => node.peer ?? [])) {
      const fromMs = lives.get(peer)?.fromMs ?? nowMs
      lives.set(peer, { fromMs, waiting: (peer.counters().commonWaitMs ?? 0) / Math.max(1, nowMs - fromMs) })
    }
    // Several after a long iteration, so that eight in a row span as many steps in all on every side.
    while (made >= (curve.length + 1) * evalEvery) {
      const value = began.cpu.without(() => evaluate(replicaOf(nodes[0]!), curve.length))
      curve.push([made, value, began.cpu.seconds / peers, (nowMs - began.atMs) / 1_000])
    }
    if (made >= steps) over.abort()
  }
  await runSimulation(plan.settings, { signal: over.signal, onSwarm, between: { updates: () => 1, look } })
  const waiting = 'latency' in run.flags ? Math.max(...[...lives.values()].map((life) => life.waiting)) : Number.NaN
  return { figures: { peers, bestReturn: mostHeld(curve.map(([at, value]) => [at, value])), waiting }, curve }
}

/** The target is the highest return that every seed of a single peer sustains, as in `grapevine compare`. That side becomes the baseline. */
export function toCommonTarget(rows: readonly Row[], time: 'cpuSeconds' | 'virtualSeconds'): Row[] {
  const targetOf = (row: Row) => Math.min(...curvesOf(row).map(mostHeld))
  const [baseline] = rows.filter(({ results }) => results[0]!.figures.peers === 1).sort((a, b) => targetOf(b) - targetOf(a))
  if (baseline === undefined) throw new Misuse('A single peer sets the target, so --sides must include one')
  const target = targetOf(baseline)
  return [baseline, ...rows.filter((row) => row !== baseline)].map((row) => ({
    ...row,
    results: row.results.map(({ figures, curve = [] }) => {
      const returns = new Sustained(target)
      const [steps = Infinity, , cpuSeconds = Infinity, virtualSeconds = Infinity] =
        curve.find(([at, value]) => returns.add(at, value)) ?? []
      return { figures: { ...figures, target, steps, [time]: { cpuSeconds, virtualSeconds }[time] } }
    }),
  }))
}
