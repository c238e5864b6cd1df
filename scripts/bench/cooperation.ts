/**
 * The README's claim. Real peers in network namespaces learn three of MuJoCo's tasks at 100 steps a second each, with no budget. The study
 * measures the seconds from their first step until the creator's greedy policy sustains a return, for several returns that one peer reaches.
 * With `gossip` the others join by plain address, and with `group` by the invite token. Needs root, and a python3 with MuJoCo.
 * own-machines.ts compares both ways in runs with a budget.
 */
import { quantile } from '../../src/sim/compare/groups.ts'
import { short } from '../../src/sim/compare/table.ts'
import { LISTEN, measureRace, type RaceRun, secondsTo, sustainedAfter } from './cooperation/measure.ts'
import { inCheckout } from './measures/command.ts'
import { markdownTable } from './runner/report.ts'
import { mean, median } from './runner/statistics.ts'
import type { Result, Row, Study } from './runner/study.ts'

const TASKS = { Reacher: 'Reacher-v5', DoublePole: 'InvertedDoublePendulum-v5', Hopper: 'Hopper-v5' }

/** The thresholds are the returns that one peer sustains after these shares of its run, since the gain depends on the return asked for. */
const SHARES = [0.25, 0.5, 0.75, 1]

/** The seconds between two points of the picture. */
const PLOTTED_SECONDS = 8

/** A swarm makes this many times the steps of one peer, so that it can still reach a return if it learns less from each step. */
const SWARM_STEPS = 2

const LABELS: Readonly<Record<string, string>> = { one: 'one peer', gossip: 'four peers that gossip', group: 'four peers in a group' }

export const study: Study<RaceRun> = {
  setup: {
    ...{ algo: 'ppo', env: inCheckout('scripts/bench/tasks/slowed.py'), peers: 4, steps: 32_000, evalEvery: 256, episodes: 4 },
    ...{ times: SWARM_STEPS, flags: { 'set.maxStepsPerSecond': '100', 'set.env.processes': '1' } },
  },
  tasks: Object.fromEntries(Object.entries(TASKS).map(([task, name]) => [task, { flags: { 'set.env.name': name } }])),
  sides: { one: { peers: 1, times: 1 }, gossip: { address: LISTEN, flags: { listen: LISTEN } }, group: { flags: { listen: LISTEN } } },
  defaultSides: ['one', 'gossip'],
  seeds: { first: 2_310, count: 5 },
  figure: { name: 'stepsPerSecond', better: 'higher' },
  measure: measureRace,
  overall(rows) {
    const races = rows.flatMap((row) => {
      const alone = rows.find(({ task, side }) => task === row.task && side === 'one')?.results
      // A run that is only long enough to time its start has no evaluations.
      return alone && [...alone, ...row.results].every(({ curve }) => curve?.length) ? { ...row, alone } : []
    })
    const columns = ['task', 'side', 'threshold', 'seconds of one peer', 'seconds', 'times sooner', 'with start-up']
    return {
      text: markdownTable(columns, races.filter(({ side }) => side !== 'one').flatMap(linesOf)),
      picture: {
        title: 'Three MuJoCo tasks at 100 steps a second for each peer',
        rankings: [],
        labels: {
          x: 'seconds of training',
          y: "return, from untrained (0) to one peer's best (1)",
          band: 'A line is the median over tasks and seeds, in a band between the quartiles.',
        },
        panels: [{ title: 'real processes on one machine', curves: [...Map.groupBy(races, ({ side }) => side)].map(curveOf) }],
      },
    }
  },
}

/** A side's runs of a task, with one peer's runs of that task. */
interface Race extends Row {
  readonly alone: readonly Result[]
}

function linesOf({ task, side, results, alone }: Race): string[][] {
  return SHARES.map((share) => {
    const threshold = sustainedAfter(share, alone)
    const [ofOne, ofSide] = [alone.map((run) => secondsTo(threshold, run)), results.map((run) => secondsTo(threshold, run))]
    const withStart = timesSooner(withStartUp(ofOne, alone), withStartUp(ofSide, results))
    return [task, side, short(threshold), spreadOf(ofOne), spreadOf(ofSide), timesSooner(ofOne, ofSide), withStart]
  })
}

function withStartUp(seconds: readonly number[], runs: readonly Result[]): number[] {
  return seconds.map((training, i) => training + runs[i]!.figures.startSeconds!)
}

function timesSooner(ofOne: readonly number[], ofSide: readonly number[]): string {
  return Number.isFinite(median(ofSide)) ? short(median(ofOne) / median(ofSide)) : ''
}

function spreadOf(seconds: readonly number[]): string {
  return `${short(median(seconds))} (${short(Math.min(...seconds))} to ${short(Math.max(...seconds))})`
}

/** The curves of a race, with returns scaled so that all tasks fit into one picture. */
function scaledCurves({ results, alone }: Race): (readonly [seconds: number, score: number])[][] {
  const [untrained, best] = [median(alone.map(({ curve }) => curve![0]![1])), sustainedAfter(1, alone)]
  return results.map(({ curve }) => curve!.map(([seconds, value]) => [seconds, (value - untrained) / (best - untrained)]))
}

function curveOf([side, races]: [string, readonly Race[]], look: number) {
  const curves = races.flatMap(scaledCurves)
  const end = Math.min(...curves.map((curve) => curve.at(-1)![0]))
  const points = Array.from({ length: Math.floor(end / PLOTTED_SECONDS) }, (_, i) => {
    const seconds = (i + 1) * PLOTTED_SECONDS
    const near = curves.map((curve) => mean(curve.flatMap(([at, score]) => (Math.abs(at - seconds) <= PLOTTED_SECONDS ? score : []))))
    return { x: seconds, low: quantile(near, 0.25), centre: quantile(near, 0.5), high: quantile(near, 0.75) }
  })
  // A run has no return before its first evaluation.
  const start = Math.max(...curves.map((curve) => curve[0]![0]))
  return { label: LABELS[side] ?? side, look, band: points.filter(({ x }) => x + PLOTTED_SECONDS >= start), tails: [] }
}
