/**
 * Virtual seconds until rounds with a common start sustain one peer's return, at 100 ms an iteration: on a perfect network, and with latency, loss, a
 * slow peer and one replacement a minute. `waiting` is the largest share of its time that a peer waited.
 */
import { type RaceRun, race, toCommonTarget } from './measures/race.ts'
import type { Study } from './runner/study.ts'

const PEERS = 8
/** In turn, all but the first peer, which is evaluated, and the second, which is slow. */
const CRASHES = Array.from({ length: 60 }, (_, i) => ({ at: `${2 + 60 * i}s`, do: 'crash', peers: 2 + (i % (PEERS - 2)), for: '1s' }))

export const study: Study<RaceRun> = {
  setup: {
    env: 'gym:HalfCheetah-v5',
    steps: 200_000,
    episodes: 1,
    flags: { mode: 'free', outer: 'rounds', period: '1', 'update-time': '100ms' },
  },
  sides: {
    alone: { peers: 1 },
    perfect: { peers: PEERS, flags: { latency: '0ms' } },
    rough: { peers: PEERS, flags: { latency: '20ms', loss: '0.05', slow: '1:3', scenario: JSON.stringify(CRASHES) } },
  },
  seeds: { first: 1, count: 3 },
  figure: { name: 'virtualSeconds', better: 'lower' },
  measure: race,
  derive: (rows) => toCommonTarget(rows, 'virtualSeconds'),
}
