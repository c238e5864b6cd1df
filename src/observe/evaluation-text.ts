/** The table of an evaluation of several players, as text. */
import type { Difference, EvaluationRow, EvaluationTable } from '../ports/evaluation-table.ts'
import { meanWithError, tooFewText } from './figure.ts'
import { mean, percent, plural, terminalSafe } from './format.ts'
import { table } from './terminal/table.ts'

type Column = readonly [head: string, cell: (row: EvaluationRow) => string, isNumber?: true]

export function withText(played: Omit<EvaluationTable, 'text'>): EvaluationTable {
  return { ...played, text: evaluationText(played) }
}

function evaluationText({ episodes, seed, baseline, rows }: Omit<EvaluationTable, 'text'>): string {
  const metrics = [...new Set(rows.flatMap(({ info = {} }) => Object.keys(info)))]
  const summed = new Set(rows.flatMap(({ infoSums = {} }) => Object.keys(infoSums)))
  const hasSuccess = rows.some(({ successRate }) => successRate !== undefined)
  const isCompared = rows.some(({ difference }) => difference !== null)
  const known = (value: number | undefined, shown: (value: number) => string) => (value === undefined ? '-' : shown(value))
  const compared: Column[] = [
    [`minus ${baseline}`, ({ difference }) => differenceText(difference), true],
    ['verdict', ({ difference }) => difference?.verdict ?? ''],
  ]
  const columns: Column[] = [
    ...Object.keys(rows[0]!.situation).map((name): Column => [name, ({ situation }) => optionText(situation[name])]),
    ['player', ({ player }) => player],
    ['return', (row) => meanWithError({ ...row, episodes: row.returns.length }), true],
    ...(hasSuccess ? [['success', ({ successRate }) => known(successRate, percent), true] satisfies Column] : []),
    ...metrics.flatMap((name): Column[] => [
      [name, ({ info }) => known(info?.[name], mean), true],
      ...(summed.has(name) ? [[`${name} (sum)`, ({ infoSums }) => known(infoSums?.[name], mean), true] satisfies Column] : []),
    ]),
    ...(isCompared ? compared : []),
  ]
  const cells = [columns.map(([head]) => head), ...rows.map((row) => columns.map(([, cell]) => cell(row)))]
  const sampling = [...new Set(rows.flatMap(({ player, actions }) => (actions === 'sampled' ? terminalSafe(player) : [])))]
  const doubted = rows.find(({ tooFewEpisodes }) => tooFewEpisodes)
  const notes = [
    `Each row has the same ${plural(episodes, 'episode')} of seed ${seed}, and ± is the standard error.`,
    isCompared && 'A difference is paired by episode, and has its 95% interval in brackets.',
    metrics.length > 0 && "A metric is the mean of its value in an episode's last step.",
    summed.size > 0 && 'A sum is over all steps of an episode.',
    sampling.length === 0 ? 'Policies take greedy actions.' : `Actions are sampled for ${sampling.join(', ')}.`,
    doubted && tooFewText(doubted.returns),
  ]
  const lines = table(
    cells.map((row) => row.map(terminalSafe)),
    columns.map(([, , isNumber]) => isNumber === true),
  )
  return `${lines.join('\n')}\n\n${notes.filter(Boolean).join(' ')}`
}

function optionText(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}

function differenceText(difference: Difference | null): string {
  if (difference === null) return ''
  const signed = (value: number) => `${value > 0 ? '+' : ''}${mean(value)}`
  const { low, high } = difference
  return `${signed(difference.mean)}${low === null || high === null ? '' : ` [${signed(low)}, ${signed(high)}]`}`
}
