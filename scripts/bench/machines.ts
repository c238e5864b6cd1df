/**
 * How well does a peer use its machine, and a swarm its machines? Real processes on courier (test/support/courier), whose steps wait 2 ms.
 *
 *   npm run bench -- machines [--parts one,sb3,three,memory,cores,robots] [--seeds 3] [--steps 30000] [--python python3] [--file machines.jsonl]
 *
 *   one     a peer with the defaults, and with one environment worker
 *   sb3     Stable-Baselines3's PPO with SubprocVecEnv of eight: with its defaults, and with Grapevine's hyperparameters
 *   three   one peer and three, each with two workers; the others paste the join command that the first one prints, on loopback
 *   memory  the most that all processes of a default peer hold together (Linux, macOS)
 *   cores   steps a second on one core and on two (taskset), of environments that compute for 2 ms a step, in Python and in TypeScript
 *   robots  steps a second on two cores with one worker and with the defaults, of MuJoCo's robots, whose steps are barely slow enough for workers
 *
 * Seconds are those until the mean of the last 100 training episodes reaches 0.9, from the first step and from the command. Each run goes on to
 * --steps of all its peers together, where its final return is taken. Runs that --file holds are not made again. It takes 15 minutes of idle cores.
 */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { chosen, numberOf } from '../usage.ts'
import { Kept } from './kept.ts'
import { median } from './learn/statistics.ts'
import { BenchPeer } from './machines/peer.ts'
import { printTable } from './markdown.ts'
import { startPython } from './python/program.ts'

const COURIER = join(import.meta.dirname, '../../test/support/courier/courier.py')
const FOLDER = join(import.meta.dirname, 'machines')
const THRESHOLD = 0.9
const PARTS = ['one', 'sb3', 'three', 'memory', 'cores', 'robots']

/** Milliseconds between two looks at the peers, and over which a speed is taken: several rollouts on one core. */
const LOOK_MS = 250
const SPEED_MS = 10_000

interface Options {
  readonly python: string
  readonly steps: number
  readonly seed: number
}

interface Outcome {
  /** From the first step, and from the command; null: not reached. */
  readonly seconds: number | null
  readonly commandSeconds: number | null
  readonly finalReturn: number
}

type Run = Outcome & { readonly way: string; readonly seed: number }

/** The ways of each part; the first is what the others are compared with. */
const WAYS: Readonly<Record<string, Readonly<Record<string, (options: Options) => Promise<Outcome>>>>> = {
  one: { 'one worker': (options) => swarm(1, 1, options), defaults: (options) => swarm(1, null, options) },
  sb3: { 'SB3, its defaults': (options) => sb3('defaults', options), 'SB3, our hyperparameters': (options) => sb3('ours', options) },
  three: { 'one peer, two workers': (options) => swarm(1, 2, options), 'three peers, two workers each': (options) => swarm(3, 2, options) },
}

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      parts: { type: 'string', default: PARTS.join() },
      seeds: { type: 'string', default: '3' },
      steps: { type: 'string', default: '30000' },
      python: { type: 'string', default: 'python3' },
      file: { type: 'string' },
    },
  })
  const parts = values.parts.split(',').map((part) => chosen('parts', 'part', part, PARTS))
  const options = { python: values.python, steps: numberOf(values, 'steps'), seed: 1 }
  const kept = new Kept<Run>(values.file)
  for (const part of parts) {
    if (part === 'memory') await memory(options)
    else if (part === 'cores') await cores(options)
    else if (part === 'robots') await robots(options)
    else await compare(WAYS[part]!, options, numberOf(values, 'seeds'), kept)
  }
}

async function compare(ways: (typeof WAYS)[string], options: Options, seeds: number, kept: Kept<Run>): Promise<void> {
  for (let seed = 1; seed <= seeds; seed++) {
    for (const [way, run] of Object.entries(ways)) {
      if (!kept.all.some((one) => one.way === way && one.seed === seed)) kept.add({ way, seed, ...(await run({ ...options, seed })) })
    }
  }
  const names = Object.keys(ways)
  const of = (way: string, figure: keyof Outcome) =>
    median(kept.all.filter((run) => run.way === way && run.seed <= seeds).map((run) => run[figure] ?? Number.POSITIVE_INFINITY))
  const timed = (way: string, figure: keyof Outcome) => [of(way, figure).toFixed(1), (of(names[0]!, figure) / of(way, figure)).toFixed(2)]
  printTable(
    ['medians', 'seconds from the first step', 'times sooner', 'seconds from the command', 'times sooner', 'final return'],
    names.map((way) => [way, ...timed(way, 'seconds'), ...timed(way, 'commandSeconds'), of(way, 'finalReturn').toFixed(3)]),
  )
}

/** `workers` null: as many as each peer chooses. `look` sees the creator now and then. */
async function swarm(
  peers: number,
  workers: number | null,
  { python, steps, seed }: Options,
  look?: (peer: BenchPeer) => void,
): Promise<Outcome> {
  const held = workers === null ? [] : ['--set', `env.processes=${workers}`]
  // All begin together, so that seconds from the first step are those of the whole swarm.
  const local = ['--set', `env.python=${python}`, ...held, '--wait-for-peers', `${peers - 1}`]
  const creator = BenchPeer.start(['--env', COURIER, '--seed', `${seed}`, '--threshold', `${THRESHOLD}`, ...local])
  const all = [creator]
  try {
    const command = await creator.joinCommand()
    while (all.length < peers) all.push(BenchPeer.paste(command, local))
    await Promise.all(all.map((peer) => peer.joinCommand()))
    for (;;) {
      await sleep(LOOK_MS)
      look?.(creator)
      const standing = await Promise.all(all.map((peer) => peer.status()))
      if (standing.reduce((sum, peer) => sum + peer.steps, 0) < steps) continue
      const finalReturn = standing.reduce((sum, { returnMean }) => sum + returnMean!, 0) / peers
      return { seconds: null, commandSeconds: null, ...creator.solved, finalReturn }
    }
  } finally {
    await Promise.all(all.map((peer) => peer.stop()))
  }
}

async function sb3(hyperparameters: string, { python, steps, seed }: Options): Promise<Outcome> {
  const beganMs = performance.now()
  const program = await startPython(python, join(FOLDER, 'sb3_courier.py'), [COURIER, hyperparameters, seed, steps, THRESHOLD].map(String))
  if (program === null) throw new Error(`${python} cannot train with Stable-Baselines3; install it, or name another with --python.`)
  const startSeconds = (performance.now() - beganMs) / 1_000
  const { seconds, finalReturn } = JSON.parse((await program.lines.next()).value)
  return { seconds, commandSeconds: seconds === null ? null : startSeconds + seconds, finalReturn }
}

async function memory(options: Options): Promise<void> {
  let [bytes, summary] = [0, '']
  const { finalReturn } = await swarm(1, null, options, (peer) => {
    bytes = Math.max(bytes, peer.residentBytes())
    summary = peer.machine
  })
  printTable(['a default peer', 'MB in all processes', 'final return'], [[summary, (bytes / 1e6).toFixed(0), finalReturn.toFixed(3)]])
}

async function cores({ python }: Options): Promise<void> {
  const rows = []
  for (const [file, ...flags] of [['computing.py', '--set', `env.python=${python}`], ['computing.ts']]) {
    const words = ['--env', join(FOLDER, file!), ...flags]
    const [one, two] = [await speed(words, '0'), await speed(words, '0,1')]
    rows.push([file!, one.toFixed(0), two.toFixed(0), (two / one).toFixed(2)])
  }
  printTable(['steps a second', 'one core', 'two cores', 'times as many'], rows)
}

async function robots({ python }: Options): Promise<void> {
  const rows = []
  for (const robot of ['HalfCheetah-v5', 'Hopper-v5', 'Ant-v5']) {
    const words = ['--env', `gym:${robot}`, '--set', `env.python=${python}`]
    const [one, planned] = [await speed([...words, '--set', 'env.processes=1'], '0,1'), await speed(words, '0,1')]
    rows.push([robot, one.toFixed(0), planned.toFixed(0), (planned / one).toFixed(2)])
  }
  printTable(['steps a second', 'one worker', 'defaults', 'times as many'], rows)
}

/** Between two updates, so that it spans whole iterations. */
async function speed(words: readonly string[], cpus: string): Promise<number> {
  const peer = BenchPeer.start(words, ['taskset', '-c', cpus])
  const nextUpdate = async () => {
    const { updates } = await peer.status()
    for (;;) {
      await sleep(LOOK_MS / 5)
      const now = await peer.status()
      if (now.updates > updates) return { steps: now.steps, atMs: performance.now() }
    }
  }
  try {
    await peer.joinCommand()
    const first = await nextUpdate()
    await sleep(SPEED_MS)
    const last = await nextUpdate()
    return (1_000 * (last.steps - first.steps)) / (last.atMs - first.atMs)
  } finally {
    await peer.stop()
  }
}
