/**
 * The bytes that a gossip peer sends for each iteration, with default PPO on a module at 100 steps a second. Real peers run in network
 * namespaces, and their bytes are those of the network interface, with all headers, acknowledgements and heartbeats. Needs root and `npm run build`.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { planHere } from '../../src/cli/compare/task.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { BUILT, inCheckout } from './measures/command.ts'
import { type Daemon, withDaemons } from './measures/daemons.ts'
import { withBridge } from './measures/namespaces.ts'
import type { Run, Study } from './runner/study.ts'

const LISTEN = '/ip4/10.77.0.1/tcp/4001'
const WARM_UP_MS = 10_000
const MEASURED_MS = 20_000

type TrafficRun = Run<'env' | 'peers' | 'flags'> & { readonly before?: string; readonly isSimulated?: true }

/** One peer's counts since its start. */
interface Counts {
  readonly bytes: number
  readonly rounds: number
  readonly steps: number
}

export const study: Study<TrafficRun> = {
  setup: {
    env: inCheckout('scripts/bench/tasks/arm.ts'),
    flags: { cooperation: 'gossip', 'set.maxStepsPerSecond': '100', 'set.horizonSteps': '100000', 'set.horizonCounts': 'total' },
  },
  sides: { real: {}, simulated: { isSimulated: true }, before: { before: '' } },
  defaultSides: ['real', 'simulated'],
  peers: [8],
  seeds: { first: 1, count: 1 },
  figure: { name: 'kilobytesEach', better: 'lower' },
  async measure(run) {
    const [first, last] = await (run.isSimulated ? simulated(run) : real(run))
    const sum = (name: keyof Counts): number => last!.reduce((all, counts, i) => all + counts[name] - first![i]![name], 0)
    const kilobytes = sum('bytes') / 1_000
    const kilobytesPerSecond = kilobytes / run.peers / (MEASURED_MS / 1_000)
    return { figures: { kilobytesEach: kilobytes / sum('rounds'), stepsEach: sum('steps') / sum('rounds'), kilobytesPerSecond } }
  },
}

function real(run: TrafficRun): Promise<Counts[][]> {
  const launcher = run.before ? join(run.before, BUILT) : inCheckout(BUILT)
  const flags = { ...run.flags, algo: 'ppo', listen: LISTEN }
  const daemons = { ...run, flags, launcher, joiner: launcher, suffixes: Array(run.peers).fill(['--cores=1']) }
  return withBridge(run.peers, (prefixes) =>
    withDaemons({ ...daemons, prefixes }, async (all) => {
      const countsAfter = (ms: number): Promise<Counts[]> => sleep(ms).then(() => Promise.all(all.map(countsOf)))
      return [await countsAfter(WARM_UP_MS), await countsAfter(MEASURED_MS)]
    }),
  )
}

async function countsOf(daemon: Daemon): Promise<Counts> {
  const { counters, steps } = await daemon.status()
  const [, sent] = /wire:(?: *\d+\b){8} +(\d+)/.exec(readFileSync(`/proc/${daemon.pid}/net/dev`, 'utf8'))!
  return { bytes: Number(sent), rounds: counters.published!, steps }
}

async function simulated({ env, peers, seed, flags }: TrafficRun): Promise<Counts[][]> {
  const cell = { algo: 'ppo', env, nodes: peers, seed, steps: 1, evalEvery: 1, threshold: 0, flags: { ...flags, mode: 'free' } }
  const over = new AbortController()
  const looks: Counts[][] = []
  await runSimulation((await planHere(cell)).settings, {
    signal: over.signal,
    onSwarm(nodes) {
      const look = (): void => {
        looks.push(nodes.map(({ bytesOut, peer, made }) => ({ bytes: bytesOut, rounds: peer!.counters().published!, steps: made.steps })))
        if (looks.length === 2) over.abort()
      }
      for (const ms of [WARM_UP_MS, WARM_UP_MS + MEASURED_MS]) nodes[0]!.clock.after(ms, look)
    },
  })
  return looks
}
