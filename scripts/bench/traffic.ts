/**
 * The traffic and the final greedy return of gossip peers on home connections, with default PPO for a minute at 70 steps a second each. Real
 * peers run in network namespaces, and their bytes are those of the network interface, with all headers, acknowledgements and heartbeats. In
 * a `star`, only the creator accepts connections. Needs root and `npm run build`.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { planHere } from '../../src/cli/compare/task.ts'
import { askDaemon } from '../../src/platform/node/control.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { BUILT, grapevine, inCheckout } from './measures/command.ts'
import { type Daemon, withDaemons } from './measures/daemons.ts'
import { withBridge } from './measures/namespaces.ts'
import type { Run, Study } from './runner/study.ts'

const UPLINK_MEGABITS = 5
const STEPS_PER_SECOND = 70
const WARM_UP_MS = 10_000
const MEASURED_MS = 50_000

type TrafficRun = Run<'env' | 'peers' | 'flags'> & { readonly isStar?: true; readonly isSimulated?: true }

/** One peer's counts since its start. */
interface Counts {
  readonly bytes: number
  readonly rounds: number
  readonly steps: number
}

/** All peers' counts after the warm-up and at the end. */
interface Measured {
  readonly looks: readonly Counts[][]
  readonly finalReturn?: number
}

export const study: Study<TrafficRun> = {
  setup: { peers: 8, flags: { cooperation: 'gossip', 'set.maxStepsPerSecond': String(STEPS_PER_SECOND), 'set.horizonCounts': 'total' } },
  tasks: {
    Arm: { env: inCheckout('scripts/bench/tasks/arm.ts') },
    Pendulum: { env: 'Pendulum-v1', flags: { preset: 'modern' } },
    'Arm-128': { env: inCheckout('scripts/bench/tasks/arm.ts'), flags: { 'set.layers': '128,128' } },
  },
  sides: { one: { peers: 1 }, open: {}, star: { isStar: true }, simulated: { isStar: true, isSimulated: true } },
  seeds: { first: 1, count: 2 },
  figure: { name: 'creatorKilobytesPerSecond', better: 'lower' },
  async measure(given) {
    const horizon = (given.peers * STEPS_PER_SECOND * (WARM_UP_MS + MEASURED_MS)) / 1_000
    const run = { ...given, flags: { ...given.flags, 'set.horizonSteps': String(horizon) } }
    const { looks, ...played } = await (run.isSimulated ? simulated(run) : real(run))
    const each = (name: keyof Counts): number[] => looks[1]!.map((counts, i) => counts[name] - looks[0]![i]![name])
    const sum = (name: keyof Counts): number => each(name).reduce((all, count) => all + count)
    const rates = { creatorKilobytesPerSecond: each('bytes')[0]! / MEASURED_MS, allKilobytesPerSecond: sum('bytes') / MEASURED_MS }
    return { figures: { ...played, ...rates, steps: sum('steps'), rounds: sum('rounds'), creatorRounds: each('rounds')[0]! } }
  },
}

function real(run: TrafficRun): Promise<Measured> {
  const launcher = inCheckout(BUILT)
  const flags = { ...run.flags, algo: 'ppo', listen: '/ip4/10.77.0.1/tcp/4001' }
  const suffixes = Array(run.peers).fill(['--cores=1', '--eval-every=0'])
  const watch = async (all: readonly Daemon[]): Promise<Measured> => {
    const countsAfter = (ms: number): Promise<Counts[]> => sleep(ms).then(() => Promise.all(all.map(countsOf)))
    const looks = [await countsAfter(WARM_UP_MS), await countsAfter(MEASURED_MS)]
    const friend = all.at(-1)!
    const links = (await friend.status()).peers.filter(({ connected }) => connected).length
    if (links !== (run.isStar ? 1 : run.peers - 1)) throw new Error(`A friend has ${links} connections.`)
    await Promise.all(all.map(({ dataDir }) => askDaemon(dataDir, 'pause')))
    await askDaemon(friend.dataDir, 'checkpoint')
    const [{ mean }] = grapevine(
      'eval',
      friend.dataDir,
      '--env',
      run.env,
      '--of',
      'self',
      '--deterministic',
      '--episodes',
      100,
      '--seed',
      1,
    )
    return { looks, finalReturn: mean }
  }
  return withBridge(run.peers, (prefixes) => withDaemons({ ...run, flags, launcher, joiner: launcher, suffixes, prefixes }, watch), {
    megabits: UPLINK_MEGABITS,
    isStar: run.isStar === true,
  })
}

async function countsOf(daemon: Daemon): Promise<Counts> {
  const { counters, steps } = await daemon.status()
  const [, sent] = /wire:(?: *\d+\b){8} +(\d+)/.exec(readFileSync(`/proc/${daemon.pid}/net/dev`, 'utf8'))!
  return { bytes: Number(sent), rounds: counters.published!, steps }
}

async function simulated({ env, peers, seed, flags }: TrafficRun): Promise<Measured> {
  const network = { bandwidth: `${UPLINK_MEGABITS}Mbit/s`, unreachable: String(peers - 1) }
  const cell = { algo: 'ppo', env, nodes: peers, seed, steps: 1, evalEvery: 1, threshold: 0, flags: { ...flags, ...network } }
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
  return { looks }
}
