/**
 * Traffic and final return of a simulated swarm with each codec and period. A side is named CODEC/PERIOD.
 */
import { type SwarmRun, simulate } from './measures/simulated.ts'
import type { Study } from './runner/study.ts'

const CODECS = ['f32', 'int8', 'subset:0.3:int8', 'subset:0.1:int8']
const PERIODS = ['1', '10', '30', '50']

export const study: Study<SwarmRun> = {
  setup: { algo: 'a2c', env: 'CartPole-v1', steps: 20_000, evalEvery: 500, whole: true, flags: { strategy: 'broadcast' } },
  sides: Object.fromEntries(
    CODECS.flatMap((codec) => PERIODS.map((period) => [`${codec}/${period}`, { flags: { codec, period, outer: 'none' } }])),
  ),
  peers: [8],
  seeds: { first: 1, count: 3 },
  figure: { name: 'megabytesSent', better: 'lower' },
  measure: simulate,
}
