/** The tables of the studies on small tasks. A score below 0 counts as 0, so that one diverged seed does not decide a mean. */
import { markdownTable } from '../runner/report.ts'
import { mean } from '../runner/statistics.ts'
import type { Row } from '../runner/study.ts'
import { TASKS } from './tasks.ts'

/** A seed fails below this score. */
const FAILED = 0.5
/** A difference is beyond noise from this many standard errors. */
const BEYOND_NOISE = 2

const scoresOf = ({ results }: Row): number[] => results.map(({ figures }) => Math.max(0, figures.score!))

/** The mean score of `a` minus that of `b`, and the variance of that difference. Equal seeds are paired. */
function difference(a: Row, b: Row): { readonly by: number; readonly variance: number } {
  const others = scoresOf(b)
  const all = scoresOf(a).map((score, i) => score - others[i]!)
  const by = mean(all)
  return { by, variance: mean(all.map((each) => (each - by) ** 2)) / (all.length - 1) }
}

function cell(scores: readonly number[]): string {
  const failed = scores.filter((score) => score < FAILED).length
  return `${mean(scores).toFixed(2)}${failed > 0 ? ` (${failed})` : ''}`
}

/** Mean scores, with the failed seeds in brackets. A side is bold where it beats the first beyond noise. */
export function scoreTable(rows: readonly Row[]): string {
  const sides = Map.groupBy(rows, ({ side }) => side)
  const lines = [...Map.groupBy(rows, ({ task }) => task)].map(([task, all]) => [
    `${task}${TASKS[task]?.isUnseen ? ', unseen' : ''}`,
    ...all.map((row) => {
      const { by, variance } = difference(row, all[0]!)
      return by > BEYOND_NOISE * Math.sqrt(variance) ? `**${cell(scoresOf(row))}**` : cell(scoresOf(row))
    }),
  ])
  return markdownTable(['task', ...sides.keys()], [...lines, ['all', ...[...sides.values()].map((all) => cell(all.flatMap(scoresOf)))]])
}

/** For each side, its mean change of the default's score with the standard error, and the change on each task. */
export function worthTable(rows: readonly Row[]): string {
  const { default: usual = [], ...sides } = Object.groupBy(rows, ({ side }) => side)
  if (usual.length === 0) return scoreTable(rows)
  const lines = Object.entries(sides).map(([side, all = []]) => {
    const changes = all.map((row) => ({ task: row.task, ...difference(row, usual.find(({ task }) => task === row.task)!) }))
    const error = Math.sqrt(mean(changes.map(({ variance }) => variance)) / changes.length)
    const each = changes.map(({ task, by, variance }) => `${task} ${by.toFixed(3)} ± ${Math.sqrt(variance).toFixed(3)}`)
    return [side, `${mean(changes.map(({ by }) => by)).toFixed(2)} ± ${error.toFixed(2)}`, each.join(', ')]
  })
  return markdownTable(['side', 'change of the score', 'by task'], lines)
}
