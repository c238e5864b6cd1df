/**
 * Real peers in network namespaces learn MuJoCo's Reacher at 100 steps a second each, with no budget: the seconds from their first step
 * until the creator's greedy policy sustains a return. Its replicas are evaluated after the run. With `gossip` the others join by plain
 * address, and with `group` by the invite token. In the task `full-speed`, two peers learn HalfCheetah on a core each.
 * Needs root, a python3 with MuJoCo, and `npm run build`.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { planHere } from '../../src/cli/compare/task.ts'
import { evaluatorFor } from '../../src/sim/compare/cell.ts'
import { quantile } from '../../src/sim/compare/groups.ts'
import { Sustained } from '../../src/sim/compare/sustained.ts'
import { BUILT, inCheckout } from './measures/command.ts'
import { type Daemon, type DaemonRun, withDaemons } from './measures/daemons.ts'
import { withBridge } from './measures/namespaces.ts'
import { recordedReplicas } from './measures/recorder.ts'
import { cellOf } from './measures/simulated.ts'
import { mean } from './runner/statistics.ts'
import type { Row, Run, Study } from './runner/study.ts'

const LOOK_MS = 250
const LISTEN = '/ip4/10.77.0.1/tcp/4001'
const THRESHOLD = -5

/** The evaluations in the final return, and the seconds between two points of the picture. */
const LAST_EVALUATIONS = 8
const PLOTTED_SECONDS = 16

/** A swarm makes this many times the steps of one peer, so that it can still reach the return if it learns less from each step. */
const SWARM_STEPS = 2

const LABELS: Readonly<Record<string, string>> = { one: 'one peer', gossip: 'four peers, gossip', group: 'four peers, a group' }

export const study: Study<DaemonRun & Run<'algo' | 'steps' | 'evalEvery' | 'episodes' | 'threshold'>> = {
  setup: {
    ...{ algo: 'ppo', env: 'gym:Reacher-v5', peers: 4, steps: 64_000, evalEvery: 512, episodes: 8 },
    flags: { 'set.horizonOpen': 'true' },
  },
  tasks: {
    paced: { threshold: THRESHOLD, flags: { 'set.maxStepsPerSecond': '100' } },
    'full-speed': {
      env: inCheckout('scripts/bench/tasks/cheetah.py'),
      peers: 2,
      steps: 200_000,
      evalEvery: 8_192,
      episodes: 2,
      threshold: 1_500,
    },
  },
  defaultTasks: ['paced'],
  sides: { one: { peers: 1 }, gossip: { address: LISTEN, flags: { listen: LISTEN } }, group: { flags: { listen: LISTEN } } },
  seeds: { first: 1, count: 3 },
  figure: { name: 'seconds', better: 'lower' },
  async measure(run) {
    const flags = { algo: run.algo, 'eval-every': String(run.evalEvery / run.peers), ...run.flags }
    const programs = { launcher: inCheckout('scripts/bench/measures/recorder.ts'), joiner: inCheckout(BUILT) }
    const daemons = { ...run, ...programs, flags, suffixes: Array(run.peers).fill(['--cores=1']) }
    const times = run.peers === 1 ? 1 : SWARM_STEPS
    const startedMs = Date.now()
    const { replicas, beganMs, ...figures } = await withBridge(run.peers, (prefixes) =>
      withDaemons({ ...daemons, prefixes }, (all) => watch(all, times * run.steps)),
    )
    const cell = cellOf({ ...run, flags: {}, greedy: true })
    const evaluate = await evaluatorFor(await planHere(cell), cell)
    const curve = replicas.map((replica, i) => [(replica.atMs - beganMs) / 1_000, evaluate(replica, i)] as const)
    const returnAt = (end: number): number => mean(curve.flatMap(([at, value]) => (at <= end ? value : [])).slice(-LAST_EVALUATIONS))
    const [atEqualSteps, finalReturn] = [returnAt(figures.allSeconds / times), returnAt(figures.allSeconds)]
    const returns = new Sustained(run.threshold!)
    const [seconds = Infinity] = curve.find(([at, value]) => returns.add(at, value)) ?? []
    return { figures: { seconds, atEqualSteps, finalReturn, startSeconds: (beganMs - startedMs) / 1_000, ...figures }, curve }
  },
  overall: (rows) => ({
    text: '',
    picture: {
      title: 'Reacher-v5 at 100 steps a second for each peer',
      threshold: THRESHOLD,
      labels: { x: 'seconds of training', y: 'greedy return', band: 'quartiles over seeds' },
      panels: [{ title: 'real processes in network namespaces', curves: rows.map(curveOf) }],
    },
  }),
}

/** Follows the creator until all peers together have made `steps`. */
async function watch(all: readonly [Daemon, ...Daemon[]], steps: number) {
  const [creator] = all
  // The creator's total would lag by a heartbeat.
  const made = async () => (await Promise.all(all.map((daemon) => daemon.status()))).reduce((sum, status) => sum + status.steps, 0)
  const beganMs = Date.now()
  while ((await made()) < steps) await sleep(LOOK_MS)
  const { counters, updates, group } = await creator.status()
  const figures = { allSeconds: (Date.now() - beganMs) / 1_000, members: group?.peers ?? 1, updates, published: counters.published ?? 0 }
  return { replicas: await recordedReplicas(creator.dataDir), beganMs, ...figures }
}

function curveOf({ side, results }: Row) {
  const end = Math.min(...results.map(({ curve }) => curve!.at(-1)![0]))
  const points = Array.from({ length: Math.floor(end / PLOTTED_SECONDS) }, (_, i) => {
    const seconds = (i + 1) * PLOTTED_SECONDS
    const near = results.map(({ curve }) => mean(curve!.flatMap(([at, value]) => (Math.abs(at - seconds) <= PLOTTED_SECONDS ? value : []))))
    return { steps: seconds, low: quantile(near, 0.25), median: quantile(near, 0.5), high: quantile(near, 0.75) }
  })
  // A run has no return before its first evaluation.
  const start = Math.max(...results.map(({ curve }) => curve![0]![0]))
  return { name: LABELS[side] ?? side, points: points.filter(({ steps }) => steps + PLOTTED_SECONDS >= start) }
}
