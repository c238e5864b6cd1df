/**
 * The final training return of a simulated swarm after --limit virtual seconds: calm, and with 30 % of its peers killed every minute. They vanish without
 * notice, and join again five seconds later with nothing.
 */
import { planHere } from '../../src/cli/compare/task.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { seededRandom } from '../../src/util/random.ts'
import { cellOf, type SwarmRun } from './measures/simulated.ts'
import { mean } from './runner/statistics.ts'
import type { Run, Study } from './runner/study.ts'

const EVERY_SECONDS = 60

type ChurnRun = SwarmRun & Run<'limit'> & { readonly share: number }

export const study: Study<ChurnRun> = {
  setup: { algo: 'a2c', env: 'CartPole-v1', limit: 300, whole: true, flags: { mode: 'free', 'update-time': '100ms' } },
  sides: { calm: { share: 0 }, churn: { share: 0.3 } },
  peers: [10],
  seeds: { first: 1, count: 10 },
  figure: { name: 'finalReturn', better: 'higher' },
  async measure(run) {
    const crashes = run.share === 0 ? [] : crashesOf(run)
    const flags = { ...(crashes.length > 0 && { scenario: JSON.stringify(crashes) }), ...run.flags }
    const over = new AbortController()
    let joined = 0
    const { summary } = await runSimulation((await planHere(cellOf({ ...run, flags }))).settings, {
      signal: over.signal,
      onRound: (_, { virtualSeconds }) => {
        if (virtualSeconds.at(-1)! >= run.limit) over.abort()
      },
      onEvent: ({ event }) => {
        if (event === 'joined') joined++
      },
    })
    const killed = crashes.flatMap(({ peers }) => peers).length
    return { figures: { finalReturn: mean(summary.returns.flatMap((value) => value ?? [])), killed, joined } }
  },
}

/** None at the very end, so that all peers finish in the swarm. */
function crashesOf({ peers: count, share, limit, seed }: ChurnRun) {
  const random = seededRandom('churn', seed)
  return Array.from({ length: Math.ceil(limit / EVERY_SECONDS) - 1 }, (_, i) => {
    const peers = Array.from({ length: count }, (_, peer) => peer)
    while (peers.length > Math.max(1, Math.round(share * count))) peers.splice(random.below(peers.length), 1)
    return { at: `${(i + 1) * EVERY_SECONDS}s`, do: 'crash', peers, for: '5s' }
  })
}
