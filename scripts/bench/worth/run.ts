/**
 * One simulated run of `bench -- worth`, until it sustains its threshold or its steps are over. CPU time is that of this process and of the environments'
 * processes, without their start and without evaluations. The simulated network neither signs nor encrypts.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { planHere } from '../../../src/cli/compare/task.ts'
import { type Cell, evaluatorFor } from '../../../src/sim/compare/cell.ts'
import { Sustained } from '../../../src/sim/compare/sustained.ts'
import type { SimulatedNode } from '../../../src/sim/node.ts'
import { runSimulation } from '../../../src/sim/simulate.ts'

export interface Trained {
  readonly cell: Cell
  /** It stopped because it sustained the threshold. */
  readonly sustained: boolean
  /** Of each peer. */
  readonly steps: number
  readonly cpuSeconds: number
  /** Mean of the last eight evaluations. */
  readonly finalReturn: number
  /** At the end; null: the peers took no common steps. */
  readonly r: number | null
  /** [steps of each peer, mean return] of every evaluation. */
  readonly curve: readonly (readonly [number, number])[]
}

/** For each task and seed: its environments live as long as this process. */
const evaluators = new Map<string, ReturnType<typeof evaluatorFor>>()

export async function train(cell: Cell): Promise<Trained> {
  const plan = await planHere(cell)
  const key = `${cell.env} ${cell.seed}`
  if (!evaluators.has(key)) evaluators.set(key, evaluatorFor(plan, cell))
  const evaluate = await evaluators.get(key)!
  const returns = new Sustained(cell.threshold ?? Number.POSITIVE_INFINITY)
  const curve = returns.evaluations
  const over = new AbortController()
  const result = { sustained: false, steps: 0, cpuSeconds: 0, r: null as number | null }
  let spent = () => 0
  const look = (nodes: readonly SimulatedNode[]) => {
    const steps = nodes.reduce((sum, { core }) => sum + core!.steps, 0) / nodes.length
    const isDue = () => !result.sustained && steps >= (curve.length + 1) * cell.evalEvery
    if (over.signal.aborted || (!isDue() && steps < cell.steps)) return
    const standing = nodes[0]!.peer!.commonRounds?.standing()
    Object.assign(result, {
      steps,
      cpuSeconds: result.cpuSeconds + spent() / nodes.length,
      r: standing?.kind === 'rounds' ? standing.r : null,
    })
    // Several after a long iteration, so that eight in a row span as many steps on every side.
    while (isDue()) {
      const node = nodes[curve.length % nodes.length]!
      const { description } = node.core!
      const replica = { parameters: node.replica(new Float32Array(description.parameterCount)), normalisers: node.core!.normalisers().all }
      result.sustained = returns.add(steps, evaluate(replica, curve.length))
    }
    if (result.sustained || steps >= cell.steps) over.abort()
    spent()
  }
  const onSwarm = () => {
    spent = stopwatch()
  }
  await runSimulation(plan.settings, { signal: over.signal, onSwarm, between: { updates: () => 1, look } })
  return { cell, ...result, finalReturn: meanOf(curve.slice(-WINDOW)), curve }
}

/** Evaluations of a final return: as many as sustain a threshold. */
const WINDOW = 8

function meanOf(evaluations: Trained['curve']): number {
  return evaluations.reduce((sum, [, value]) => sum + value, 0) / evaluations.length
}

/** Steps until a run first sustained the return that it ended with. */
export function firstSustained({ curve, finalReturn, steps }: Trained): number {
  const returns = new Sustained(finalReturn)
  return curve.find(([at, value]) => returns.add(at, value))?.[0] ?? steps
}

/** Each call gives the CPU seconds since the last, of this process and of those that descend from it now. */
function stopwatch(): () => number {
  const parents = new Map(
    readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? [[Number(name), statOf(Number(name))[PARENT]]] : [])),
  )
  const descends = (pid: number | undefined): boolean => pid !== undefined && (pid === process.pid || descends(parents.get(pid)))
  const children = [...parents.keys()].filter((pid) => pid !== process.pid && descends(pid))
  const now = () => {
    const { user, system } = process.cpuUsage()
    const ticks = children.map(statOf).reduce((sum, stat) => sum + (stat[USER_TICKS] ?? 0) + (stat[SYSTEM_TICKS] ?? 0), 0)
    return (user + system) / 1e6 + ticks / TICKS_PER_SECOND
  }
  let last = now()
  return () => {
    const before = last
    last = now()
    return last - before
  }
}

/** Places in /proc/PID/stat, counted from the field after the program's name. */
const [PARENT, USER_TICKS, SYSTEM_TICKS] = [1, 11, 12]
const TICKS_PER_SECOND = 100

/** Empty for a process that has ended. */
function statOf(pid: number): readonly number[] {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'utf8')
    return text
      .slice(text.lastIndexOf(')') + 2)
      .split(' ')
      .map(Number)
  } catch {
    return []
  }
}
