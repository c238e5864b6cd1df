/**
 * Real peers in network namespaces learn MuJoCo's Reacher at 100 steps a second each, with no budget: the seconds from their first step
 * until the creator's greedy policy sustains a return. With `gossip` the others join by plain address, and with `group` by the invite token.
 * Needs root, and a python3 with MuJoCo. own-machines.ts compares both ways on more tasks.
 */
import { quantile } from '../../src/sim/compare/groups.ts'
import { LISTEN, measureRace, type RaceRun, secondsTo } from './cooperation/measure.ts'
import { mean } from './runner/statistics.ts'
import type { Row, Study } from './runner/study.ts'

const THRESHOLD = -5

/** The gain depends on the return that is asked for, so two easier thresholds stand beside the main one. */
const OTHER_THRESHOLDS = { secondsToEasy: -8, secondsToMiddle: -6 }

/** The seconds between two points of the picture. */
const PLOTTED_SECONDS = 16

/** A swarm makes this many times the steps of one peer, so that it can still reach the return if it learns less from each step. */
const SWARM_STEPS = 2

const LABELS: Readonly<Record<string, string>> = { one: 'one peer', gossip: 'four peers, gossip', group: 'four peers, a group' }

export const study: Study<RaceRun> = {
  setup: {
    ...{ algo: 'ppo', env: 'gym:Reacher-v5', peers: 4, steps: 64_000, evalEvery: 512, episodes: 8 },
    ...{ times: SWARM_STEPS, flags: { 'set.maxStepsPerSecond': '100' } },
  },
  sides: { one: { peers: 1, times: 1 }, gossip: { address: LISTEN, flags: { listen: LISTEN } }, group: { flags: { listen: LISTEN } } },
  seeds: { first: 1_190, count: 3 },
  figure: { name: 'seconds', better: 'lower' },
  async measure(run) {
    const result = await measureRace(run)
    const others = Object.entries(OTHER_THRESHOLDS).map(([name, threshold]) => [name, secondsTo(threshold, result)])
    return { ...result, figures: { seconds: secondsTo(THRESHOLD, result), ...Object.fromEntries(others), ...result.figures } }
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
