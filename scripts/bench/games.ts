/**
 * What the presets reach in the built-in games: the share of --episodes games of ConnectFour-v0 won against searches of 2 and 4 plies, half in each seat,
 * and the exact exploitability in KuhnPoker-v0. A real peer plays its best checkpoint. Schedules end with the last step. About 15 CPU minutes.
 */
import { createEngine } from '../../src/engines/create.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { createPeer } from '../../src/index.ts'
import type { ActingReplica } from '../../src/learn/evaluate/episode-runner.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { playedVector } from '../../src/learn/evaluate/match.ts'
import { MAX_EVALUATION_ROWS } from '../../src/learn/limits.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import { replicaOf, runCell } from '../../src/sim/compare/cell.ts'
import { scratchFolder } from '../../test/support/scratch.ts'
import { CpuWatch } from './measures/cpu.ts'
import { cellOf } from './measures/simulated.ts'
import type { Run, Study } from './runner/study.ts'

type GameRun = Run<'env' | 'steps' | 'episodes'> & { readonly simulatedPeers?: number }
type Play = (how: { opponent?: string; deterministic?: boolean }) => Promise<{ readonly wins?: number; readonly exploitability?: number }>

export const study: Study<GameRun> = {
  setup: { episodes: 400 },
  tasks: {
    'connect-four': { env: 'ConnectFour-v0', steps: 12_000_000 },
    'one-simulated': { env: 'ConnectFour-v0', steps: 3_000_000, simulatedPeers: 1 },
    'four-simulated': { env: 'ConnectFour-v0', steps: 3_000_000, simulatedPeers: 4 },
    kuhn: { env: 'KuhnPoker-v0', steps: 4_000_000 },
  },
  seeds: { first: 1, count: 1 },
  figure: { name: 'search-4 sampled', better: 'higher' },
  async measure(run) {
    const watch = new CpuWatch()
    const play = await (run.simulatedPeers === undefined ? real(run) : simulated(run, run.simulatedPeers))
    const figures: Record<string, number> = { cpuSeconds: watch.seconds }
    if (run.env === 'KuhnPoker-v0') return { figures: { ...figures, exploitability: (await play({})).exploitability! } }
    for (const opponent of ['search-2', 'search-4'])
      for (const deterministic of [false, true])
        figures[`${opponent} ${deterministic ? 'greedy' : 'sampled'}`] = (await play({ opponent, deterministic })).wins! / run.episodes
    return { figures }
  },
}

async function real({ env, seed, steps, episodes }: GameRun): Promise<Play> {
  const peer = createPeer({ env, seed, dataDir: scratchFolder(), until: `steps=${steps}`, set: { horizonSteps: steps }, noHttp: true })
  await peer.start()
  await peer.finished
  return (how) => peer.evaluate({ of: 'best', episodes, ...how })
}

async function simulated({ env, seed, steps, episodes }: GameRun, peers: number): Promise<Play> {
  // Schedules count the steps of all peers.
  const flags = { 'set.horizonSteps': String(peers * steps) }
  let replica: ActingReplica
  await runCell(cellOf({ algo: 'ppo', env, peers, seed, steps, flags, whole: true }), env, ([first]) => {
    replica = replicaOf(first!)
  })
  const network = presetNetwork('ppo', preset('ppo', env).network, env, {})
  const engine = await createEngine('wasm', { deterministic: true })
  return async ({ opponent, deterministic = false }) => {
    const games = makeVectorEnv(env, Math.min(episodes, MAX_EVALUATION_ROWS))
    const vector = playedVector({ environment: { id: env, options: {} }, wrappers: [], network }, games, opponent)
    return new Evaluator(vector, network, engine).evaluate(replica, { episodes, deterministic, seed: 1 }).games!
  }
}
