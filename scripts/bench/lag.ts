/**
 * What collecting during the update gains in time and costs in return: default PPO on custom Python environments, on two cores, with and without
 * policy lag. It needs taskset, idle cores, MuJoCo and minatar. README.md has the method.
 */
import { short } from '../../src/sim/compare/table.ts'
import { type PinnedRun, pinned } from './measures/pinned.ts'
import { markdownTable } from './runner/report.ts'
import { mean, meanWithError, median } from './runner/statistics.ts'
import type { Row, Run, Study } from './runner/study.ts'
import { SPANS } from './suite/tasks.ts'

/** Shares of the budget: what the episodes of one point of a curve cover, and the least distance between two points. */
const WINDOW = 0.1
const SPACING = 0.01

/** The return to reach lies this far from that of random actions to the median end of the first side's curves. */
const TARGET = 0.8

const logged = (name: string) => ({ env: 'cores/environments.py:Logged', keywords: { env_kwargs: { name } } })
const randomReturn = (task: string) => SPANS[task.split(' ')[0] as keyof typeof SPANS][0]

export const study: Study<PinnedRun & Run<'episodes' | 'flags'>> = {
  setup: { script: 'cores/run.py', python: 'python3', cores: ['0,1'], flags: {} },
  tasks: {
    Reacher: { ...logged('reacher'), steps: 40_000, episodes: 96 },
    HalfCheetah: { ...logged('cheetah'), steps: 60_000, episodes: 4 },
    // After 100,000 steps, its return is still that of random actions.
    Asterix: { ...logged('asterix'), steps: 250_000, episodes: 64 },
  },
  sides: { before: { before: '' }, 'no-lag': { flags: { 'set.policyLag': '0' } }, now: { flags: { 'set.policyLag': '1' } } },
  seeds: { first: 1, count: 10 },
  figure: { name: 'seconds', better: 'lower' },
  async measure(run) {
    const { figures, startSeconds, log } = await pinned(run)
    return { figures: { startSeconds, ...figures }, curve: learningCurve(log, run.steps) }
  },
  derive(rows) {
    const random = randomReturn(rows[0]!.task)
    const target = random + TARGET * (median(rows[0]!.results.flatMap(({ curve }) => curve?.at(-1)?.[1] ?? [])) - random)
    return rows.map((row) => ({
      ...row,
      results: row.results.map(({ figures, curve = [] }) => ({
        figures: { target, seconds: curve.find(([, value]) => value >= target)?.[2] ?? Infinity, ...figures },
      })),
    }))
  },
  overall: (rows) => ({ text: scoreTable(rows) }),
}

/** Steps, mean training return and seconds. `log` has a row for each episode: its end, length and return. */
export function learningCurve(log: readonly (readonly number[])[], budget: number): [number, number, number][] {
  const curve: [number, number, number][] = []
  const episodes: { readonly steps: number; readonly value: number }[] = []
  let steps = 0
  for (const [seconds = 0, length = 0, value = 0] of log) {
    steps += length
    episodes.push({ steps, value })
    if (steps < WINDOW * budget || steps - (curve.at(-1)?.[0] ?? 0) < SPACING * budget) continue
    curve.push([steps, mean(episodes.flatMap((episode) => (episode.steps > steps - WINDOW * budget ? episode.value : []))), seconds])
  }
  return curve
}

/** Each side's mean final score with its standard error, by task and over all tasks. */
function scoreTable(all: readonly Row[]): string {
  const sides = Map.groupBy(all, ({ side }) => side)
  const reference = sides.get('no-lag') ?? sides.get(all[0]!.side)!
  const aboveRandom = ({ task, results }: Row) => results.map(({ figures }) => figures.finalReturn! - randomReturn(task))
  const lines = [...sides].map(([side, rows]) => {
    const scores = rows.map((row, i) => meanWithError(aboveRandom(row).map((value) => value / mean(aboveRandom(reference[i]!)))))
    const together = { mean: mean(scores.map((score) => score.mean)), error: Math.hypot(...scores.map(({ error }) => error)) / rows.length }
    return [side, ...[...scores, together].map((score) => `${short(score.mean)} ± ${short(score.error)}`)]
  })
  return markdownTable([`score (0: random actions, 1: ${reference[0]!.side})`, ...reference.map(({ task }) => task), 'mean'], lines)
}
