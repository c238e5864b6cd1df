/** `grapevine report PATH...`: writes a self-contained HTML page about one or several runs, which can be mailed, or their curves as CSV and SVG. */

import { plural, terminalSafe } from '../../observe/format.ts'
import type { RunReport } from '../../observe/reports/run-report.ts'
import type { ComparedRuns } from '../../observe/reports/seeds.ts'
import type { RunAt } from '../../ports/hosts.ts'
import type { Output } from '../../session/io.ts'
import { warningsTo } from '../../session/results/hints.ts'
import { usageError } from '../../util/errors.ts'
import { type AddCommand, examples } from '../command.ts'
import { MAX_REPORTED_RUNS } from '../limits.ts'
import { pageParts } from '../pages/page-parts.ts'
import { collected } from '../peer-options.ts'
import { addEnvironmentOptions, environmentChoice, namedRuns, RUN_MEANS } from '../policies/saved.ts'

const DEFAULT_OUT = 'report.html'

interface Flags {
  readonly run?: readonly string[]
  readonly env?: string
  readonly set?: readonly string[]
  readonly network?: string
  readonly out?: string
  readonly csv?: string
  readonly svg?: string
  readonly json?: boolean
}

/** A finished file, and what the command prints about it: `about` and `notes` as text, or `facts` as JSON. */
interface Made {
  readonly text: string
  readonly about: string
  readonly notes?: readonly string[]
  readonly facts: object
}

export const addReport: AddCommand = (program, { io, version }) => {
  const command = program
    .command('report')
    .description('Write a report of one or more runs: an HTML page, CSV or SVG.')
    .argument('[path...]', 'data folders or a folder of them, checkpoints, or exports')
    .option('--run <id>', `${RUN_MEANS}; repeatable`, collected)
  addEnvironmentOptions(command)
    .option('--out <file>', `the page (${DEFAULT_OUT}, or none with --csv or --svg)`)
    .option('--csv <file>', 'write the learning curves of all peers as a table')
    .option('--svg <file>', 'draw the ranking and the learning curves')
    .option('--json', 'print one JSON object')
    .addHelpText('after', examples('grapevine report ~/.grapevine/default', 'grapevine report ./a ./b --csv curves.csv --svg curves.svg'))
  command.action(async (paths: readonly string[], { json, csv, svg, ...flags }: Flags) => {
    const runs = await namedRuns('report', flags.run === undefined ? await withInnerFolders(paths) : paths, flags.run, io.err)
    const [{ REPORT_FILES }, { outputFlags }] = await Promise.all([import('../pages/report-files.ts'), import('../output-flag.ts')])
    const outputs = await outputFlags(REPORT_FILES, { out: flags.out ?? ((csv ?? svg) === undefined ? DEFAULT_OUT : undefined), csv, svg })
    const files = Object.entries(outputs).map(([flag, output]) => ({ flag: flag as keyof typeof outputs, output, path: output.path }))
    const plays = runs.length === 1 && files.some(({ flag }) => flag === 'out')
    if (!plays && (flags.env ?? flags.set ?? flags.network) !== undefined)
      io.err.write('grapevine: Only the page of a single run plays its policy, so --env, --set and --network have no effect.\n')
    const { hostFetcher, missingHostsNote, tellProblems } = await import('../hosts/whole-run.ts')
    const hosts = (await Promise.all(runs.map(hostFetcher(io)))).flatMap((fetched) => fetched.hosts)
    tellProblems(hosts, io)
    const missingHosts = missingHostsNote(hosts)
    const hostNotes = missingHosts.text === '' ? [] : [missingHosts.text.trimEnd()]
    if (plays) await (await import('../../daemon/results/run-policy.ts')).saveNow({ path: runs[0].path, warn: warningsTo(io.err) })
    const [{ gatherReport }, { comparedRuns }] = await Promise.all([
      import('../pages/gather-report.ts'),
      import('../pages/compared-runs.ts'),
    ])
    const gathered = []
    for (const at of runs) gathered.push(await gatherReport(at, version))
    const compared = await comparedRuns(
      gathered,
      runs.map(({ path }) => path),
    )
    const { reports } = compared
    const lacking = reports.flatMap(({ label, missing: all }) => all.map((one) => (reports.length === 1 ? one : `${label}: ${one}`)))
    const missing = [...lacking, ...(plays ? [] : compared.notes)]
    const makers = {
      out: () =>
        plays ? singleRunPage(reports[0]!, runs[0], flags, hostNotes, io.err) : comparisonOfRuns(compared, [...missing, ...hostNotes]),
      csv: () => curvesTable(compared, missing),
      svg: () => curvesDrawing(compared, missing),
    }
    // Nothing is written until every file has been made.
    const made = []
    for (const file of files) made.push({ ...file, ...(await makers[file.flag]()) })
    for (const { output, text } of made) await output.write(text)
    const wrote = made.map(({ path, about, text }) => `wrote ${path}: ${about}, ${Math.ceil(Buffer.byteLength(text) / 1_000)} kB`)
    const lines = [...wrote, ...missing, ...made.flatMap(({ notes = [] }) => notes), ...hostNotes]
    const ofRuns =
      reports.length === 1 ? factsOf(reports[0]!) : { runs: reports.map((one) => ({ label: one.label, ...factsOf(one) })), missing }
    const facts = Object.assign({}, ...made.map((file) => ({ [file.flag]: file.path, ...file.facts })), ofRuns, missingHosts.json)
    io.out.write(`${json ? JSON.stringify(facts) : lines.map(terminalSafe).join('\n')}\n`)
  })
}

/** Replaces a folder of data folders, such as `compare` makes, by those. Not every shell can do so. */
async function withInnerFolders(paths: readonly string[]): Promise<string[]> {
  const { dataFoldersAt } = await import('../runs/listing.ts')
  const found = await Promise.all(paths.map(dataFoldersAt))
  return paths.flatMap((path, i) => (found[i]!.length > 0 ? found[i]! : path))
}

async function singleRunPage(
  report: RunReport,
  { path }: RunAt,
  { env, set, network }: Flags,
  hostNotes: readonly string[],
  err: Pick<Output, 'write'>,
): Promise<Made> {
  const [{ gatherPlaying }, { reportPage }] = await Promise.all([
    import('../pages/gather-playing.ts'),
    import('../../observe/reports/report-page.ts'),
  ])
  const playing = await gatherPlaying(
    { path, run: report.replica.run },
    report.summary,
    await environmentChoice(env, set, err),
    network ?? null,
  )
  const text = reportPage({ ...report, missing: [...report.missing, ...hostNotes] }, playing, await pageParts())
  return {
    text,
    about: `${report.title}, ${plural(factsOf(report).points, 'point')} of curves`,
    notes: playing.advice === null ? [] : [playing.advice],
    facts: { bytes: Buffer.byteLength(text), animations: playing.films.length },
  }
}

async function comparisonOfRuns(compared: ComparedRuns, missing: readonly string[]): Promise<Made> {
  const { comparisonPage } = await import('../../observe/reports/comparison-page.ts')
  requireDrawable(compared)
  const text = comparisonPage(compared, missing, await pageParts())
  const about = `${plural(compared.reports.length, 'run')} (${drawnLabels(compared)})`
  return { text, about, facts: { bytes: Buffer.byteLength(text) } }
}

async function curvesTable({ settings }: ComparedRuns, missing: readonly string[]): Promise<Made> {
  const lines = (await import('../../observe/reports/curves-csv.ts')).curvesCsv(settings)
  const [rows, runs] = [lines.length - 1, new Set(settings.flatMap((setting) => setting.runs)).size]
  if (rows === 0) throw noCurves('--csv', missing)
  return { text: lines.join(''), about: `${plural(rows, 'row')} of ${plural(runs, 'run')}`, facts: { rows } }
}

async function curvesDrawing(compared: ComparedRuns, missing: readonly string[]): Promise<Made> {
  const [{ pictureOf }, { drawPicture }] = await Promise.all([
    import('../pages/compared-runs.ts'),
    import('../../observe/comparison/picture.ts'),
  ])
  requireDrawable(compared)
  const picture = pictureOf(compared)
  if (picture.panels.length + picture.rankings.length === 0) throw noCurves('--svg', missing)
  return { text: drawPicture(picture), about: drawnLabels(compared), facts: {} }
}

function drawnLabels({ settings }: ComparedRuns): string {
  const labels = settings.flatMap(({ runs, label }) => (runs.length > 0 ? label : []))
  return labels.join(labels.some((label) => label.includes(',')) ? '; ' : ', ')
}

/** Throws `usage` if the runs have more settings than a chart can tell apart. The grid of a comparison is drawn whole, as `compare` draws it. */
function requireDrawable({ settings }: ComparedRuns): void {
  const { length } = settings.filter(({ runs }) => runs.some(({ score }) => score === undefined))
  if (length <= MAX_REPORTED_RUNS) return
  throw usageError(
    `A report can draw ${MAX_REPORTED_RUNS} runs so that they can be told apart, and ${length} were named; name fewer, or give only --csv. Seeds of one setting count as one.`,
  )
}

function noCurves(flag: string, missing: readonly string[]): Error {
  const why = missing.length > 0 ? missing.join(' ') : 'Too few episodes have ended; train for longer.'
  return usageError(`${flag} has no curve to write, so no file was written. ${terminalSafe(why)}`)
}

function factsOf({ replica: { run, steps }, record, missing }: RunReport) {
  return { run, steps, points: Math.max(record?.curves.points.length ?? 0, record?.returns.points.length ?? 0), missing }
}
