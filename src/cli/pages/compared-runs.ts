/**
 * Makes one comparison (observe/comparison) of the runs of a report, which its page, its picture and its table all show. The runs of
 * `compare` keep the settings, labels, colours and ranking that it gave them. Any others are grouped by their settings.
 */
import { basename, dirname, resolve } from 'node:path'
import { rising } from '../../observe/charts/lines.js'
import { type Comparison, panelOf, type ShownRanking } from '../../observe/comparison/model.ts'
import { meanWithError } from '../../observe/figure.ts'
import { peerLabel, plural } from '../../observe/format.ts'
import { type CurveRow, curveRows } from '../../observe/reports/curve-rows.ts'
import { resultsOf } from '../../observe/reports/report-page.ts'
import type { RunReport } from '../../observe/reports/run-report.ts'
import { bySetting, type ComparedRuns, type LabelledReport, labelled, type Setting } from '../../observe/reports/seeds.ts'
import { estimated } from '../../sim/compare/ranking.ts'
import { shownRuns, withInterval } from '../../sim/compare/ranking-views.ts'
import type { Entry } from '../../sim/compare/rankings.ts'
import { type StoredComparison, storedComparisons } from '../compare/stored-comparison.ts'

const PANELS = { training: 'Training, last 100 episodes', evaluation: 'Evaluations, greedy actions' } as const

/** `paths` has the path that was named for each report. */
export async function comparedRuns(gathered: readonly RunReport[], paths: readonly string[]): Promise<ComparedRuns> {
  const folders = paths.map((path) => resolve(path))
  const homes = gathered.length > 1 ? [...new Set(folders.map((folder) => dirname(folder)))] : []
  const stored = await Promise.all(homes.map(async (home) => (await storedComparisons(home)).map((one) => ({ ...one, home }))))
  const reports = labelled(gathered)
  const inFolder = (home: string) => (entry: Entry) => folders.indexOf(resolve(home, basename(entry.dataDir)))
  return arranged(
    reports,
    stored.flat().map(({ home, ...one }) => ({ ...one, indexOf: inFolder(home) })),
  )
}

/** `indexOf` finds a run of a comparison among the `given` ones, or returns -1. */
export function arranged(
  given: readonly LabelledReport[],
  comparisons: readonly (StoredComparison & { indexOf(entry: Entry): number })[] = [],
): ComparedRuns {
  const reports = [...given]
  const [settings, rankings, notes]: [Setting[], ShownRanking[], string[]] = [[], [], []]
  const placed = new Set<number>()
  let later = 0
  for (const { title, entries: all, indexOf } of comparisons) {
    if (!all.some((entry) => indexOf(entry) >= 0)) continue
    // A finished run that was not named counts as missing, so a part of a comparison cannot win where the whole would not.
    const entries = all.map((entry) => (indexOf(entry) < 0 ? { ...entry, result: undefined } : entry))
    const shown = shownRuns(entries)
    const suffix = later === 0 ? '' : ` (${plural(later, 'comparison')} earlier)`
    later++
    const looks = shown.sides.map(({ label, runs }) => {
      const present = runs.filter((entry) => indexOf(entry) >= 0)
      for (const entry of present.filter((one) => !placed.has(indexOf(one)))) {
        const [at, score] = [indexOf(entry), entry.result?.score]
        const std = score?.standardError && score.standardError * Math.sqrt(score.episodes)
        reports[at] = {
          ...reports[at]!,
          label: `${label}, seed ${entry.cell.seed}${suffix}`,
          ...(score && { score: { ...score, std: std ?? null } }),
        }
        placed.add(at)
        if (!score) notes.push(`${reports[at].label} has ${entry.failure ? 'failed' : 'not finished'}, so it is neither drawn nor counted.`)
      }
      const finished = present.flatMap((entry) => (entry.result ? reports[indexOf(entry)]! : []))
      // Comparisons share the runs that they have in common, which are drawn once.
      const drawn = finished.length > 0 && settings.find((setting) => finished.every((run) => setting.runs.includes(run)))
      return drawn ? drawn.look : settings.push({ label: label + suffix, look: settings.length, runs: finished }) - 1
    })
    for (const { rows, ...ranking } of shown.rankings)
      rankings.push({
        ...ranking,
        title: `${ranking.title} (${title})${suffix}`,
        rows: rows.map((row) => ({ ...row, look: looks[row.look]! })),
      })
  }
  const hasPoints = (report: RunReport) => curveRows(report).length > 0
  // A file has no record, which its own note says.
  for (const { label } of [...new Set([...settings.flatMap(({ runs }) => runs), ...reports.filter((_, at) => !placed.has(at))])].filter(
    (one) => one.record && !hasPoints(one),
  ))
    notes.push(`${label} has no points, because none of its episodes was recorded, so it has no curve.`)
  const others = reports.filter((report, at) => !placed.has(at) && (hasPoints(report) || resultsOf(report).policy !== null))
  const own = bySetting(others).map((setting) => ({ ...setting, look: setting.look + settings.length }))
  if (others.length > 1) rankings.push(...rankingsOf(own))
  return { reports, settings: [...settings, ...own], rankings, notes }
}

/** A ranking for each environment in which some policy was evaluated. */
function rankingsOf(settings: readonly Setting[]): ShownRanking[] {
  const environmentOf = ({ runs }: Setting) => runs[0]!.title.replace(/ with (?!.* with ).*$/, '')
  return [...Map.groupBy(settings, environmentOf)].flatMap(([environment, alike]) => {
    const rows = alike.map(({ label, look, runs }) => {
      const figures = runs.flatMap((run) => resultsOf(run).policy ?? []).filter(({ mean }) => mean !== null)
      const seeds = figures.map(({ mean }) => mean!)
      const score = estimated(seeds)
      const figure = score === null ? 'not evaluated' : figures.length === 1 ? meanWithError(figures[0]!) : withInterval(score)
      return { label, look, seeds, score, figure, count: `${seeds.length} of ${plural(runs.length, 'seed')}` }
    })
    rows.sort((a, b) => Number(a.score === null) - Number(b.score === null) || (b.score?.mean ?? 0) - (a.score?.mean ?? 0))
    const verdict =
      rows.length > 1 ? ['The highest mean comes first. To learn whether its lead is more than luck, use grapevine compare.'] : []
    return rows[0]!.score === null ? [] : { title: `Return of the policy (${environment})`, verdict, rows }
  })
}

/** The values of the picture. One run has a line for each peer, and of several runs, one peer each is drawn. */
export function pictureOf({ reports, settings, rankings, notes }: ComparedRuns): Comparison {
  const peers = reports.length === 1 ? curveRows(reports[0]!) : []
  const sides =
    peers.length > 1
      ? peers.map(({ rows, ...peer }, look) => ({ label: peerLabel(peer), look, seeds: [rows] }))
      : settings.map(({ runs, ...side }) => ({ ...side, seeds: runs.map((run) => curveRows(run)[0]?.rows ?? []) }))
  const pointsOf = (rows: readonly CurveRow[], kind: string) =>
    rising(
      rows.filter((row) => row.kind === kind).map(({ seconds, totalSteps, mean }) => [seconds, totalSteps, mean] as const),
      'steps',
    )
  const panels = Object.entries(PANELS).flatMap(([kind, title]) =>
    panelOf(
      title,
      sides.map((side) => ({ ...side, seeds: side.seeds.map((rows) => pointsOf(rows, kind)) })),
    ),
  )
  const titles = [...new Set(reports.map(({ title }) => title))]
  const title = titles.length === 1 ? titles[0]! : `${plural(reports.length, 'run')} compared`
  return { title, rankings, panels, notes, hasTraining: true, labels: { x: 'environment steps of all peers', y: 'mean return' } }
}
