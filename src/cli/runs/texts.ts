/** Terminal text for listed runs. */
import { meanWithError } from '../../observe/figure.ts'
import { count, date, duration, terminalSafe } from '../../observe/format.ts'
import { table } from '../../observe/terminal/table.ts'
import { withTilde } from '../../platform/node/data-folder.ts'
import { SHOWN_RUN_DIGITS } from '../limits.ts'
import type { ListedRun, Problem } from './listing.ts'

export function shortRun(run: string): string {
  return run.slice(0, SHOWN_RUN_DIGITS)
}

/** The table of runs. A run's name defaults to its environment, and is then shown as a dash. */
export function runTable(runs: readonly ListedRun[]): string[] {
  const ifTotals = (...cells: string[]): string[] => (runs.some(({ totalSteps }) => totalSteps !== undefined) ? cells : [])
  const rows = runs.map(({ run, name, environment, algorithm, bestReturn, running, folder, date: saved, state, ...made }) => [
    shortRun(run),
    name === environment || name === '' ? '-' : name,
    environment,
    algorithm,
    date(Date.parse(saved) / 1_000).replace(' UTC', ''),
    ...ifTotals(made.seconds == null ? '-' : duration(made.seconds), count(made.peers ?? null)),
    count(made.totalSteps ?? made.steps),
    meanWithError({ mean: bestReturn, std: made.returnStd ?? null, episodes: made.returnEpisodes ?? 0 }),
    `${count(made.returnEpisodes ?? null)}${made.returnSource === 'training' ? ' in training' : ''}`,
    state ?? (running ? 'running' : 'stopped'),
    withTilde(folder),
  ])
  const figures = [...ifTotals('DURATION', 'PEERS'), 'STEPS', 'RETURN', 'EPISODES']
  const head = ['ID', 'NAME', 'ENVIRONMENT', 'ALGORITHM', 'DATE (UTC)', ...figures, 'STATE', 'FOLDER']
  const right = head.map((name) => figures.includes(name))
  return table([head, ...rows.map((row) => row.map(terminalSafe))], right)
}

export function problemLine({ folder, run, problem }: Problem): string {
  return terminalSafe(`${run === null ? '' : `Run ${shortRun(run)} in `}${withTilde(folder)} is left out: ${problem}.`)
}
