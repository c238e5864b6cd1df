/**
 * Four real SAC peers with shared replay beside one default PPO peer, in network namespaces. Each peer has one simulator, whose steps block
 * for 20 ms. The figure is the seconds from the first step until the creator's greedy policy sustains the return that PPO sustains at the
 * end of its run. Needs root, and a python3 with MuJoCo. The side `ppo` mostly sleeps, so it can run with many jobs; run `sac` with one.
 */
import { LISTEN, measureRace, type RaceRun, secondsTo, sustainedAfter } from './cooperation/measure.ts'
import { inCheckout } from './measures/command.ts'
import { median } from './runner/statistics.ts'
import type { Row, Study } from './runner/study.ts'

/** A run has about this many evaluations. */
const EVALUATIONS = 50

const HEAD = '| task | return to reach | side | seconds | runs that reach it | times sooner | steps a second | final return |'

const taskOf = (name: string, episodes: number): Partial<RaceRun> => ({
  episodes,
  flags: { 'set.env.name': name, 'set.env.processes': '1' },
})
const lasting = (steps: number): Partial<RaceRun> => ({ steps, evalEvery: steps / EVALUATIONS })

export const study: Study<RaceRun> = {
  setup: { env: inCheckout('scripts/bench/tasks/slowed.py'), stepMs: [20], hasBudget: true },
  tasks: { Pendulum: taskOf('Pendulum-v1', 8), Reacher: taskOf('Reacher-v5', 16), Hopper: taskOf('Hopper-v5', 2) },
  sides: {
    ppo: { algo: 'ppo', peers: 1, ...lasting(30_000) },
    sac: { algo: 'sac', peers: 4, ...lasting(10_000), flags: { listen: LISTEN } },
  },
  seeds: { first: 1, count: 3 },
  figure: { name: 'finalReturn', better: 'higher' },
  measure: measureRace,
  overall: (rows) => ({ text: [HEAD, HEAD.replace(/[^|]+/g, '---'), ...rows.flatMap((row) => lineOf(row, rows))].join('\n') }),
}

/** Empty unless PPO has run the same task. */
function lineOf({ task, side, results }: Row, rows: readonly Row[]): string[] {
  const alone = rows.find((row) => row.side === 'ppo' && row.task === task)?.results
  if (alone === undefined) return []
  const threshold = sustainedAfter(1, alone)
  const seconds = results.map((result) => secondsTo(threshold, result))
  const sooner = median(alone.map((result) => secondsTo(threshold, result))) / median(seconds)
  const figure = (name: string): number => median(results.map(({ figures }) => figures[name]!))
  const shown = (value: number): string => (Number.isFinite(value) ? String(Number(value.toPrecision(3))) : 'never')
  const reached = `${seconds.filter(Number.isFinite).length} of ${seconds.length}`
  const others = [sooner, figure('stepsPerSecond'), figure('finalReturn')].map(shown)
  return [`| ${[task, shown(threshold), side, shown(median(seconds)), reached, ...others].join(' | ')} |`]
}
