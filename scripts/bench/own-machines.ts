/**
 * A group beside gossip, on real trusted peers in network namespaces with default PPO and a budget: the seconds from their first step until
 * the creator's greedy policy sustains the return that one peer has after half of the budget. Needs root, and a python3 with MuJoCo.
 *
 *   computing   four peers on InvertedDoublePendulum, whose steps block for 10 ms each, which stands in for a core
 *   waiting     four peers with four copies each of an asynchronous arm, whose steps wait for 40 ms
 *   fast        two peers on HalfCheetah at full speed, each pinned to a core; run it on an idle machine, with one job
 *   long        the same two on Swimmer, for the first half of 1M steps. The second peer joins a few seconds late, so a gain is reported.
 *               With `--sides one --jobs 2`, two separate runs have a core each
 *
 * A task runs on a LAN. With `-30ms`, a round trip takes that long. With `-unequal`, every second peer is about three times slower. The side
 * `default` lets the peers choose, and `group` keeps them in a group whatever it costs.
 */
import { LISTEN, measureRace, type RaceRun, secondsTo, sustainedAfter } from './cooperation/measure.ts'
import { inCheckout } from './measures/command.ts'
import { median } from './runner/statistics.ts'
import type { Result, Row, Study } from './runner/study.ts'

const SLOWED = inCheckout('scripts/bench/tasks/slowed.py')

/** A run has about this many evaluations. */
const EVALUATIONS = 40

/** `slowerMs` is the added time of a step on the slower machines. */
const KINDS = {
  computing: {
    ...{ env: SLOWED, peers: 4, steps: 12_000, episodes: 8, stepMs: [10], slowerMs: 30 },
    flags: { 'set.env.name': 'InvertedDoublePendulum-v5', 'set.env.processes': '1' },
  },
  waiting: {
    ...{ env: inCheckout('scripts/bench/tasks/waiting-arm.ts'), evaluatedEnv: inCheckout('scripts/bench/tasks/arm.ts') },
    ...{ peers: 4, steps: 12_000, episodes: 64, stepMs: [40], slowerMs: 120 },
    flags: { 'set.n_envs': '4' },
  },
  fast: {
    ...{ env: SLOWED, peers: 2, steps: 80_000, episodes: 1, stepMs: [0], slowerMs: 0.5, isPinned: true as const },
    flags: { 'set.env.name': 'HalfCheetah-v5', 'set.env.processes': '1' },
  },
}

const LONG: Partial<RaceRun> = {
  ...{ env: SLOWED, peers: 2, steps: 1_000_000, times: 0.5, evalEvery: 25_000, episodes: 1, isPinned: true, waits: false },
  flags: { 'set.env.name': 'Swimmer-v5', 'set.env.processes': '1' },
}

const HEAD = '| task | side | threshold | seconds | times sooner | times the steps | reported | share in a group | final return |'

const tasks = Object.entries(KINDS).flatMap(([name, { slowerMs, ...kind }]): [string, Partial<RaceRun>][] => {
  const equal = { ...kind, evalEvery: Math.round(kind.steps / EVALUATIONS) }
  return [
    [name, equal],
    [`${name}-30ms`, { ...equal, roundTripMs: 30 }],
    [`${name}-unequal`, { ...equal, stepMs: [...kind.stepMs, slowerMs] }],
  ]
})

export const study: Study<RaceRun> = {
  setup: { algo: 'ppo', hasBudget: true },
  tasks: { ...Object.fromEntries(tasks), long: LONG },
  defaultTasks: tasks.map(([name]) => name),
  sides: {
    one: { peers: 1 },
    default: { flags: { listen: LISTEN } },
    gossip: { flags: { listen: LISTEN, cooperation: 'gossip' } },
    group: { flags: { listen: LISTEN }, isForced: true },
  },
  applies: (task, side) => side !== 'one' || !task.includes('-'),
  seeds: { first: 1_010, count: 5 },
  figure: { name: 'stepsPerSecond', better: 'higher' },
  measure: measureRace,
  overall: (rows) => ({ text: [HEAD, HEAD.replace(/[^|]+/g, '---'), ...rows.flatMap((row) => lineOf(row, rows))].join('\n') }),
}

/** Empty unless one peer has run the same kind of task. */
function lineOf({ task, side, results }: Row, rows: readonly Row[]): string[] {
  const alone = rows.find((row) => row.side === 'one' && row.task === task.split('-')[0])?.results
  if (alone === undefined) return []
  const threshold = sustainedAfter(0.5, alone)
  const times = (of: readonly Result[]): number[] => of.map((result) => secondsTo(threshold, result))
  const figure = (name: string, of = results): number => median(of.map(({ figures }) => figures[name] ?? Number.NaN))
  const shown = (value: number): string => (Number.isFinite(value) ? String(Number(value.toPrecision(3))) : value > 0 ? 'never' : '')
  const seconds = times(results)
  const spread = `${shown(median(seconds))} (${shown(Math.min(...seconds))} to ${shown(Math.max(...seconds))})`
  const gain = figure('stepsPerSecond') / figure('stepsPerSecond', alone)
  const others = [median(times(alone)) / median(seconds), gain, figure('reportedGain'), figure('grouped'), figure('finalReturn')]
  return [`| ${[task, side, shown(threshold), spread, ...others.map(shown)].join(' | ')} |`]
}
