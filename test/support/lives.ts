/** Draws histories of a simulated swarm, and checks that it comes out of each as one swarm that has lost nothing. */
import assert from 'node:assert/strict'
import { tensorOf } from '../../src/average/changes.ts'
import { squaredDistance, sumOfSquares } from '../../src/average/distance.ts'
import { planHere } from '../../src/cli/compare/task.ts'
import { isCriticOutput } from '../../src/envs/wrappers/values/units.ts'
import type { Replica } from '../../src/ports/replica.ts'
import { evaluatorFor, replicaOf } from '../../src/sim/compare/cell.ts'
import type { SimulatedNode } from '../../src/sim/node.ts'
import { type NodeEvent, runSimulation } from '../../src/sim/simulate.ts'
import { seededRandom } from '../../src/util/random.ts'

const ENV = `${import.meta.dirname}/sorter.ts`
/**
 * Virtual seconds without faults at the end. Ape-X needs longer to reach the floor, with or without faults. A guest takes nobody's replica
 * after a long sleep, and its bounded pieces halve the distance only every 16 s. After the longest sleep, about 0.05 is left after 45 s.
 */
const calmSeconds = (way: Life['way'], flags: Life['flags']) => (Number(flags?.guests) > 0 ? 60 : way === 'replay' ? 35 : 25)

/**
 * Peers that average in pairs drift apart between their rounds, and a round may leave one of them out. So they are judged where they are closest
 * within these last seconds, which hold two or three rounds.
 */
const PAIRWISE_SECONDS = 10

const GOSSIP = { algo: 'ppo', cooperation: 'gossip' }
const WAYS = {
  gossip: GOSSIP,
  pairwise: { algo: 'ppo', strategy: 'pairwise' },
  group: { algo: 'ppo', outer: 'rounds', 'update-time': '100ms' },
  replay: { algo: 'apex', 'share-experience': 'all', period: '20', 'set.learningStarts': '100', 'set.batchSize': '16', 'set.gamma': '0.1' },
}

/** The least final return. Random actions return 25, and the shortest histories last half a minute. */
const FLOOR = 75

interface Step {
  readonly at: number
  readonly do: string
  readonly peers: number | readonly number[]
  readonly for?: string
}

export interface Life {
  readonly seed: number
  readonly way: keyof typeof WAYS
  readonly nodes: number
  readonly steps: readonly Step[]
  /** When the last fault is over. */
  readonly seconds: number
  readonly isTrained?: boolean
  /** Further settings of the simulation. */
  readonly flags?: Readonly<Record<string, string>>
}

export function drawLife(seed: number): Life {
  const random = seededRandom('history', seed)
  const way = (['gossip', 'group', 'gossip', 'pairwise', 'replay'] as const)[seed % 5]!
  const all = Array.from({ length: 2 + random.below(3) }, (_, i) => i)
  const steps: Step[] = [{ at: 0.5, do: 'checkpoint', peers: all }]
  let at = 1 + random.below(10)
  for (let left = 1 + random.below(3); left > 0; left--) {
    const order = all
      .map((peer) => ({ peer, place: random.uniform() }))
      .sort((a, b) => a.place - b.place)
      .map(({ peer }) => peer)
    const peers = order.slice(0, 1 + random.below(all.length - 1))
    const seconds = 2 + random.below(25)
    const crash = { at: at + 0.1, do: 'crash', peers }
    const resume = { at: at + seconds, do: 'resume', peers }
    const events = {
      sleep: [{ at, do: 'pause', peers, for: `${seconds}s` }],
      freeze: [{ at, do: 'freeze', peers, for: `${2 * seconds}s` }],
      partition: [{ at, do: 'partition', peers, for: `${seconds}s` }],
      join: [crash, { ...resume, do: 'restart' }],
      kill: [{ at, do: 'checkpoint', peers }, crash, resume],
      staleResume: [crash, resume],
      // The peers with old checkpoints resume first.
      fullStop: [
        { at, do: 'checkpoint', peers: order.slice(peers.length) },
        { ...crash, peers: all },
        ...order.map((peer, i) => ({ at: at + (seconds * (i + 1)) / all.length, do: 'resume', peers: peer })),
      ],
    }
    steps.push(...Object.values(events)[random.below(Object.keys(events).length)]!)
    at += (steps.at(-1)!.do === 'freeze' ? 2 : 1) * seconds + 8 + random.below(8)
  }
  const some = () => String(way === 'gossip' && random.below(3) === 0 ? 1 + random.below(all.length - 1) : 0)
  const flags = { unreachable: some(), guests: some() }
  return { seed, way, flags, nodes: all.length, steps, seconds: at - 8, isTrained: way !== 'replay' && random.below(3) === 0 }
}

let trained: Promise<Replica> | undefined

function trainedPolicy(): Promise<Replica> {
  trained ??= live({ seed: 0, way: 'gossip', nodes: 1, steps: [], seconds: 200 }).then(({ replicas }) => ({
    ...replicas[0]!,
    target: null,
    version: 0,
    steps: 0,
  }))
  return trained
}

async function live({ seed, way, nodes: count, steps, seconds, isTrained, flags: more }: Life) {
  const { algo, ...ofWay } = WAYS[way]
  const scenario = JSON.stringify(steps.map((step) => ({ ...step, at: `${Math.round(1_000 * step.at)}ms` })))
  const sizes = { 'set.layers': '16', 'set.environments': '4', ...(algo === 'ppo' && { 'set.rolloutLength': '8', 'set.epochs': '2' }) }
  const flags = { mode: 'free', 'update-time': '1ms', 'set.maxStepsPerSecond': '32', ...sizes, ...ofWay, ...more, scenario }
  const cell = {
    env: ENV,
    algo,
    nodes: count,
    seed,
    flags,
    steps: 1e6,
    evalEvery: 1e6,
    threshold: null,
    whole: true,
    greedy: true,
    episodes: 30,
  } as const
  const plan = await planHere(cell)
  const evaluate = await evaluatorFor(plan, cell)
  const initial = isTrained ? await trainedPolicy() : undefined
  const events: NodeEvent[] = []
  const over = new AbortController()
  /** The best greedy return among all replicas, every five seconds. */
  const best: number[] = []
  /** The state that is judged, with the best returns until then. A later return is nothing that this state could have lost. */
  let end!: ReturnType<typeof stateOf> & { best: number[] }
  const look = (nodes: readonly SimulatedNode[]) => {
    const now = nodes[0]!.clock.now() / 1_000
    if (now >= 5 * best.length && nodes.every(({ peer }) => peer))
      while (now >= 5 * best.length) best.push(Math.max(...nodes.map((node) => evaluate(replicaOf(node), 0))))
    const left = seconds + calmSeconds(way, more) - now
    if (left > (way === 'pairwise' ? PAIRWISE_SECONDS : 0) || over.signal.aborted) return
    const state = stateOf(nodes)
    if (end === undefined || state.apart < end.apart) end = { ...state, best: [...best] }
    if (left <= 0) over.abort()
  }
  const hooks = {
    signal: over.signal,
    between: { updates: () => 1, look },
    onEvent: (event: NodeEvent) => event.event !== 'mix' && events.push(event),
  }
  await runSimulation({ ...plan.settings, ...(initial && { initial }) }, hooks)
  return {
    ...end,
    events,
    initial,
    returns: end.replicas.map((replica) => evaluate(replica, 0)),
  }
}

function stateOf(nodes: readonly SimulatedNode[]) {
  // Each peer keeps the critic's last layer in units of its own.
  const [first, ...others] = nodes.map((node) => {
    const { parameters } = replicaOf(node)
    for (const slice of node.core!.description.slices.filter(isCriticOutput)) tensorOf(parameters, slice).fill(0)
    return parameters
  })
  return {
    replicas: nodes.map(replicaOf),
    apart: Math.sqrt(Math.max(0, ...others.map((each) => squaredDistance(first!, each))) / sumOfSquares(first!)),
    steps: nodes.reduce((sum, { core }) => sum + core!.steps, 0),
    made: nodes.reduce((sum, { made }) => sum + made.steps, 0),
    totals: nodes.map(({ peer }) => peer!.stats.swarm().steps),
    ways: nodes.map(({ peer }) => peer!.cooperation().way),
  }
}

/** The peers that stand still for long, while a trusted peer that they can reach trains on. A group gives them its state in its own way. */
function sleepers({ way, steps, flags }: Life): number[] {
  if (way === 'group' || Object.values(flags ?? {}).some(Number)) return []
  return steps.flatMap((step) => (step.do === 'freeze' && Number.parseInt(step.for!, 10) >= 30 ? step.peers : []))
}

/** A failure names the whole life, which `checkLife` repeats. */
export async function checkLife(life: Life) {
  const result = await live(life)
  const { apart, events, steps, made, totals, returns, best, replicas, initial } = result
  const check = (holds: boolean, what: string) => assert.ok(holds, `${what}; repeat with checkLife(${JSON.stringify(life)})`)
  const faults = events.filter(
    (event) => event.event === 'error' || (event.event === 'warning' && /muted|failed|left_out/.test(event.code)),
  )
  check(faults.length === 0, JSON.stringify(faults[0]))
  // Without any fault, four peers that average plainly are 0.06 apart between their rounds.
  check(apart < (life.way === 'pairwise' ? 0.1 : 0.05), `the replicas are ${apart} apart`)
  // A heartbeat is up to two seconds old, and then lacks an iteration.
  check(
    totals.every((total) => total <= made && total >= steps - 4 * 32 * (life.nodes - 1)),
    `the totals ${totals} should be from ${steps} to ${made}`,
  )
  check(Math.min(...returns) > Math.max(...best) - 10, `the returns ${returns} have fallen from ${best}`)
  check(Math.min(...returns) >= FLOOR, `the returns ${returns} are below the floor`)
  for (const peer of sleepers(life))
    check(
      events.some(({ event, node }) => event === 'caught_up' && node === peer),
      `peer ${peer} slept long, and kept its replica`,
    )
  const samples = replicas.map(({ normalisers }) => normalisers.at(-1)!.count)
  check(Math.min(...samples) >= (initial?.normalisers.at(-1)?.count ?? 0), `the statistics have only ${samples} samples`)
  return result
}
