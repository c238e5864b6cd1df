/**
 * `bench -- swarm` with real daemons on loopback. Each is throttled, so that seconds only count steps and the gain can be compared with the simulator's.
 */
import { type WallTimeRun, wallTime } from './measures/wall-time.ts'
import type { Study } from './runner/study.ts'

const THROTTLED = { 'set.maxStepsPerSecond': '1000', 'set.minPeriodMs': '0' }

export const study: Study<WallTimeRun> = {
  setup: { algo: 'a2c', env: 'CartPole-v1', steps: 60_000, evalEvery: 256, episodes: 20, threshold: null, flags: THROTTLED },
  peers: [1, 8],
  seeds: { first: 1, count: 5 },
  figure: { name: 'seconds', better: 'lower' },
  measure: wallTime,
}
