/** `grapevine report PATH...`: writes a self-contained HTML page about one or several runs, which can be mailed. */

import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { plural, terminalSafe } from '../../observe/format.ts'
import type { RunReport } from '../../observe/reports/run-report.ts'
import type { RunAt } from '../../ports/hosts.ts'
import type { Output } from '../../session/io.ts'
import { warningsTo } from '../../session/results/hints.ts'
import { usageError } from '../../util/errors.ts'
import { type AddCommand, examples } from '../command.ts'
import { MAX_REPORTED_RUNS } from '../limits.ts'
import { OutputFlag } from '../output-flag.ts'
import { pageParts } from '../pages/page-parts.ts'
import { collected } from '../peer-options.ts'
import { addEnvironmentOptions, environmentChoice, namedRuns, RUN_MEANS } from '../policies/saved.ts'

const DEFAULT_OUT = 'report.html'
/** The number of bytes at the start of an existing file that are searched for the report's generator tag. */
const MARK_BYTES = 1_024

interface Flags {
  readonly run?: readonly string[]
  readonly env?: string
  readonly set?: readonly string[]
  readonly network?: string
  readonly out?: string
  readonly json?: boolean
}

/** A finished page, and what the command prints about it: `about` and `notes` as text, or `facts` as JSON. */
interface Made {
  readonly html: string
  readonly about: string
  readonly notes: readonly string[]
  readonly facts: object
}

export const addReport: AddCommand = (program, { io, version }) => {
  const command = program
    .command('report')
    .description('Write a self-contained HTML report of one or more runs.')
    .argument('[path...]', 'data folders, checkpoints, or exported policies')
    .option('--run <id>', `${RUN_MEANS}; repeatable`, collected)
  addEnvironmentOptions(command)
    .option('--out <file>', `output file (${DEFAULT_OUT}); an older report is replaced`)
    .option('--json', 'print one JSON object')
    .addHelpText('after', examples('grapevine report ~/.grapevine/default', 'grapevine report ./a ./b --out both.html'))
  command.action(async (paths: readonly string[], { out = DEFAULT_OUT, json, ...flags }: Flags) => {
    const [first, ...others] = await namedRuns('report', paths, flags.run, io.err)
    const { REPORT_GENERATOR } = await import('../../observe/reports/report-page.ts')
    await requireReplaceable(out, REPORT_GENERATOR)
    if (others.length > 0 && (flags.env ?? flags.set ?? flags.network) !== undefined)
      io.err.write('grapevine: A report of several runs plays no policy, so --env, --set and --network have no effect.\n')
    const { hostFetcher, missingHostsNote, tellProblems } = await import('../hosts/whole-run.ts')
    const hosts = (await Promise.all([first, ...others].map(hostFetcher(io)))).flatMap((fetched) => fetched.hosts)
    tellProblems(hosts, io)
    const missingHosts = missingHostsNote(hosts)
    const hostNotes = missingHosts.text === '' ? [] : [missingHosts.text.trimEnd()]
    const made =
      others.length === 0
        ? await singleRunPage(first, flags, version, hostNotes, io.err)
        : await comparisonOfRuns([first, ...others], version, hostNotes)
    const page = Buffer.from(made.html)
    await reportFile(out).write(page)
    const lines = [`wrote ${out}: ${made.about}, ${Math.ceil(page.length / 1_000)} kB`, ...made.notes, ...hostNotes]
    io.out.write(
      `${json ? JSON.stringify({ out, bytes: page.length, ...made.facts, ...missingHosts.json }) : lines.map(terminalSafe).join('\n')}\n`,
    )
  })
}

async function singleRunPage(
  at: RunAt,
  { env, set, network }: Flags,
  version: string,
  hostNotes: readonly string[],
  err: Pick<Output, 'write'>,
): Promise<Made> {
  const [{ gatherReport }, { gatherPlaying }, { reportPage }] = await Promise.all([
    import('../pages/gather-report.ts'),
    import('../pages/gather-playing.ts'),
    import('../../observe/reports/report-page.ts'),
  ])
  await (await import('../../daemon/results/run-policy.ts')).saveNow({ path: at.path, warn: warningsTo(err) })
  const report = await gatherReport(at, version)
  const playing = await gatherPlaying({ path: at.path, run: report.replica.run }, await environmentChoice(env, set, err), network ?? null)
  const facts = factsOf(report)
  return {
    html: reportPage({ ...report, missing: [...report.missing, ...hostNotes] }, playing, await pageParts()),
    about: `${report.title}, ${plural(facts.points, 'point')} of curves`,
    notes: [...report.missing, ...(playing.advice === null ? [] : [playing.advice])],
    facts: { ...facts, animations: playing.films.length },
  }
}

async function comparisonOfRuns(runs: readonly RunAt[], version: string, hostNotes: readonly string[]): Promise<Made> {
  const [{ gatherReport }, { comparisonPage }, { bySetting, labelled }] = await Promise.all([
    import('../pages/gather-report.ts'),
    import('../../observe/reports/comparison-page.ts'),
    import('../../observe/reports/seeds.ts'),
  ])
  const reports = []
  for (const at of runs) reports.push(await gatherReport(at, version))
  const named = labelled(reports)
  const lines = bySetting(named).length
  if (lines > MAX_REPORTED_RUNS) {
    const message = `A report can draw ${MAX_REPORTED_RUNS} runs so that they can be told apart, and ${lines} were named; name fewer. Seeds of one setting count as one.`
    throw usageError(message)
  }
  const missing = named.flatMap(({ label, missing: sentences }) => sentences.map((sentence) => `${label}: ${sentence}`))
  return {
    html: comparisonPage(named, [...missing, ...hostNotes], await pageParts()),
    about: `${plural(named.length, 'run')} (${named.map(({ label }) => label).join(', ')})`,
    notes: missing,
    facts: { runs: named.map((report) => ({ label: report.label, ...factsOf(report) })), missing },
  }
}

function factsOf({ replica: { run, steps }, record, missing }: RunReport) {
  return { run, steps, points: Math.max(record?.curves.points.length ?? 0, record?.returns.points.length ?? 0), missing }
}

function reportFile(out: string): OutputFlag {
  return new OutputFlag('the report', '--out', out)
}

/** Throws unless `out` is missing, empty or an earlier report. Other files are never overwritten. */
async function requireReplaceable(out: string, mark: string): Promise<void> {
  const before = await beginningOf(out)
  if (before === null || before === '' || before.includes(`content="${mark}"`)) return
  throw usageError(`${resolve(out)} is there already and is no report; name another file with --out.`)
}

/** The first MARK_BYTES bytes of a file, or null if it does not exist or is a pipe or a device, which must not be read. */
async function beginningOf(path: string): Promise<string | null> {
  try {
    const found = await stat(path)
    if (!found.isFile() && !found.isDirectory()) return null
    return String(await buffer(createReadStream(path, { start: 0, end: MARK_BYTES - 1 })))
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return null
    throw reportFile(path).failure(error)
  }
}
