/**
 * `npm run bench -- rounds [--env gym:HalfCheetah-v5] [--steps 200000] [--nodes 8] [--seeds 3] [--iteration 100ms] [--episodes 5]`: what is left of
 * the gain of rounds with a common start on a rough network. One peer trains for `--steps`; a swarm is timed, in virtual seconds, until it reaches what
 * that peer ended with: once on a perfect network, and once with 20 ms of latency, 5 % loss, one peer three times slower and one replaced every minute,
 * the first after two seconds. `--iteration`: what one of PPO's takes. A line of JSON for each seed: `left` is the rough gain over the perfect one,
 * `waiting` the largest share of its time that a peer waited.
 */
import { parseArgs } from 'node:util'
import { planHere } from '../../src/cli/compare/task.ts'
import { type Cell, evaluatorFor } from '../../src/sim/compare/cell.ts'
import type { SimulatedNode } from '../../src/sim/node.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { numberOf } from '../usage.ts'

const SLOW_PEER = 1
const REPLACEMENTS = 60

/** Evaluations of the lone peer, of which the last two give the return to reach; a swarm is evaluated as many times as often as it has peers. */
const EVALUATIONS = 10

interface Trained {
  /** Virtual seconds and mean return of each evaluation. */
  readonly curve: readonly (readonly [number, number])[]
  readonly waiting: number
}

export async function main(args: string[]): Promise<void> {
  const text = (value: string) => ({ type: 'string', default: value }) as const
  const { values } = parseArgs({
    args,
    options: {
      env: text('gym:HalfCheetah-v5'),
      steps: text('200000'),
      nodes: text('8'),
      seeds: text('3'),
      iteration: text('100ms'),
      episodes: text('5'),
    },
  })
  const [steps, nodes, episodes] = [numberOf(values, 'steps'), numberOf(values, 'nodes'), numberOf(values, 'episodes')]
  // The simulator is looked at after `period` iterations.
  const common = { mode: 'free', outer: 'auto', period: '1', 'update-time': values.iteration, 'set.horizonSteps': String(steps) }
  for (let seed = 1; seed <= numberOf(values, 'seeds'); seed++) {
    const cell = { algo: 'ppo', env: values.env, seed, steps, episodes, threshold: null, whole: true } as const
    const alone = await train({ ...cell, nodes: 1, evalEvery: steps / EVALUATIONS, flags: common }, Number.POSITIVE_INFINITY)
    const target = (alone.curve.at(-1)![1] + alone.curve.at(-2)![1]) / 2
    const swarm = (flags: Cell['flags']) =>
      train({ ...cell, nodes, evalEvery: steps / EVALUATIONS / nodes, flags: { ...common, ...flags } }, target)
    const perfect = await swarm({ latency: '0ms' })
    const rough = await swarm({ latency: '20ms', loss: '0.05', slow: `${SLOW_PEER}:3`, scenario: replacements(nodes) })
    const [perfectGain, roughGain] = [perfect, rough].map(({ curve }) => alone.curve.at(-1)![0] / secondsUntil(curve, target))
    const figures = { target, perfectGain: perfectGain!, roughGain: roughGain!, left: roughGain! / perfectGain!, waiting: rough.waiting }
    console.log(
      JSON.stringify({ env: values.env, nodes, seed, ...figures }, (_, value) => (typeof value === 'number' ? rounded(value) : value)),
    )
  }
}

/** Until an evaluation reaches `target`, or the first peer has made the cell's steps. */
async function train(cell: Cell, target: number): Promise<Trained> {
  const plan = await planHere(cell)
  const evaluate = await evaluatorFor(plan, cell)
  const over = new AbortController()
  const curve: [number, number][] = []
  /** Of each life of each peer: when it was first and last seen, and what it had waited by then. */
  const lives = new Map<object, { readonly fromMs: number; untilMs: number; waitedMs: number }>()
  let beganAtMs = 0
  const look = (nodes: readonly SimulatedNode[]) => {
    const [first] = nodes as [SimulatedNode]
    const [core, nowMs] = [first.core!, first.clock.now()]
    for (const { peer } of nodes) {
      if (peer === null) continue
      lives.set(peer, { fromMs: lives.get(peer)?.fromMs ?? nowMs, untilMs: nowMs, waitedMs: peer.counters().commonWaitMs! })
    }
    if (core.steps < (curve.length + 1) * cell.evalEvery) return
    const replica = { parameters: first.replica(new Float32Array(core.description.parameterCount)), normalisers: core.normalisers().all }
    curve.push([(nowMs - beganAtMs) / 1_000, evaluate(replica, curve.length)])
    if (curve.at(-1)![1] >= target || core.steps >= cell.steps) over.abort()
  }
  const onSwarm = ([first]: readonly SimulatedNode[]) => {
    beganAtMs = first!.clock.now()
  }
  await runSimulation(plan.settings, { signal: over.signal, onSwarm, between: { updates: () => 1, look } })
  return {
    curve,
    waiting: Math.max(...[...lives.values()].map(({ fromMs, untilMs, waitedMs }) => waitedMs / Math.max(1, untilMs - fromMs))),
  }
}

/** Between the two evaluations around it; infinite where it was never reached. */
function secondsUntil(curve: Trained['curve'], target: number): number {
  const [seconds, value] = curve.at(-1)!
  const [before, earlier] = curve.at(-2) ?? [seconds, Number.NEGATIVE_INFINITY]
  return value < target ? Number.POSITIVE_INFINITY : seconds - ((seconds - before) * (value - target)) / (value - earlier)
}

/** In turn, all but the first peer, which is evaluated, and the slow one. */
function replacements(nodes: number): string {
  const others = Math.max(1, nodes - 2)
  const peerOf = (i: number) => Math.min(nodes - 1, SLOW_PEER + 1 + (i % others))
  return Array.from({ length: REPLACEMENTS }, (_, i) => `- { at: ${2 + 60 * i}s, do: crash, peers: ${peerOf(i)}, for: 1s }`).join('\n')
}

function rounded(value: number): number {
  return Number(value.toPrecision(3))
}
