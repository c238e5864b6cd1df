/**
 * What the presets reach in the built-in games: the share of --episodes games of ConnectFour-v0 won against searches of 2 and 4 plies, half in each seat,
 * and the exact exploitability in KuhnPoker-v0. A real peer plays its best checkpoint. Schedules end with the last step. About 6 CPU minutes.
 */
import { createPeer } from '../../src/index.ts'
import { scratchFolder } from '../../test/support/scratch.ts'
import { CpuWatch } from './measures/cpu.ts'
import type { Run, Study } from './runner/study.ts'

type GameRun = Run<'env' | 'steps' | 'episodes'>
type Play = (how: { opponent?: string; deterministic?: boolean }) => Promise<{ readonly wins?: number; readonly exploitability?: number }>

export const study: Study<GameRun> = {
  setup: { episodes: 400 },
  tasks: {
    'connect-four': { env: 'ConnectFour-v0', steps: 12_000_000 },
    kuhn: { env: 'KuhnPoker-v0', steps: 4_000_000 },
  },
  seeds: { first: 1, count: 1 },
  figure: { name: 'search-4 sampled', better: 'higher' },
  async measure(run) {
    const watch = new CpuWatch()
    const play = await trained(run)
    const figures: Record<string, number> = { cpuSeconds: watch.seconds }
    if (run.env === 'KuhnPoker-v0') return { figures: { ...figures, exploitability: (await play({})).exploitability! } }
    for (const opponent of ['search-2', 'search-4'])
      for (const deterministic of [false, true])
        figures[`${opponent} ${deterministic ? 'greedy' : 'sampled'}`] = (await play({ opponent, deterministic })).wins! / run.episodes
    return { figures }
  },
}

async function trained({ env, seed, steps, episodes }: GameRun): Promise<Play> {
  const peer = createPeer({ env, seed, dataDir: scratchFolder(), until: `steps=${steps}`, set: { horizonSteps: steps }, noHttp: true })
  await peer.start()
  await peer.finished
  return (how) => peer.evaluate({ of: 'best', episodes, ...how })
}
