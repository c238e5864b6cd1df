/** The learning curves of runs as one CSV table, with a row for each point, and one for each run's policy. Pure functions only. */
import { csvLine } from '../../util/csv.ts'
import { standardError } from '../figure.ts'
import { peerLabel } from '../format.ts'
import { curveRows } from './curve-rows.ts'
import { type LabelledReport, type Setting, seedOf } from './seeds.ts'

/** The first line. A file that begins with it may be overwritten by a newer table. */
export const CURVES_HEADER = csvLine([
  ...['run', 'run_id', 'setting', 'seed', 'peer', 'kind', 'seconds', 'steps', 'total_steps'],
  ...['return', 'standard_error', 'episodes', 'success_rate'],
])

/** Returns the header and one line for each row. */
export function curvesCsv(settings: readonly Setting[]): string[] {
  return [CURVES_HEADER, ...settings.flatMap(({ label, runs }) => runs.flatMap((run) => linesOfRun(run, label)))]
}

function linesOfRun(report: LabelledReport, setting: string): string[] {
  const { label, replica, summary, score } = report
  const line = (...cells: readonly (string | number | null | undefined)[]): string =>
    csvLine([label, replica.run, setting, seedOf(report), ...cells].map((cell) => cell ?? ''))
  const points = curveRows(report).flatMap(({ rows, ...peer }) =>
    rows.map(({ kind, seconds, steps, totalSteps, mean, standardError: error, episodes, successRate }) =>
      line(peerLabel(peer), kind, seconds, steps, totalSteps, mean, error, episodes, successRate),
    ),
  )
  const policy = score ?? (summary?.source === 'evaluation' ? summary : null)
  if (policy === null || policy.mean === null) return points
  const { seconds, steps } = summary ?? { seconds: null, steps: replica.steps }
  return [...points, line(null, 'policy', seconds, null, steps, policy.mean, standardError(policy), policy.episodes, policy.successRate)]
}
