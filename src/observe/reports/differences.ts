/**
 * The settings in which runs differ: first those that all peers of a run share (its manifest), under the names that `--set` takes, and then
 * each peer's local ones.
 */

import type { StatedEnvironment } from '../../ports/files.ts'
import { changedBetweenForms, withHeldNumbers } from '../../util/class-and-file.ts'
import { flattened } from './report-tables.ts'
import type { RunReport } from './run-report.ts'

/** Matches the fields that are not compared: those that differ between any two runs, and those that only say where a peer ran. */
const NO_SETTING =
  /^(name|nonce|initialDigest|protocol|needs|dataDir|peerName|listen|announce|http|httpGiven|modules|environmentOptions|environment\.origin)(\.|$)/

const RENAMED: readonly (readonly [RegExp, string])[] = [
  [/^environment\.id$/, 'environment'],
  [/^algorithm\.id$/, 'algorithm'],
  [/^environment\.options\./, 'env.'],
  [/^algorithm\.(hyperparameters\.)?/, ''],
]

/** The parts of a manifest that people vary most come first. */
const FIRST = ['environment', 'program', 'algorithm']

/** Each differing setting with its value in every run. A dash means that the run lacks the setting. */
export function differingSettings(reports: readonly RunReport[]): [name: string, values: string[]][] {
  const settings = reports.map((report) => settingsOf(inFirstForm(report, reports)))
  const names = [...new Set(settings.flatMap((one) => [...one.keys()]))].sort((a, b) => rank(a) - rank(b))
  return names
    .map((name): [string, string[]] => [shownName(name), settings.map((one) => one.get(name) ?? '-')])
    .filter(([, values]) => new Set(values.map((value) => (value === 'none' ? '-' : value))).size > 1)
}

/** A class and its unchanged file are one environment, which gets the id and files that it has in the first of `reports`. */
function inFirstForm(report: RunReport, reports: readonly RunReport[]): RunReport {
  const environmentOf = ({ manifest }: RunReport) => (manifest as { readonly environment?: StatedEnvironment }).environment
  const own = environmentOf(report)
  const earlier = reports.slice(0, reports.indexOf(report)).map(environmentOf)
  const first = earlier.find((other) => own && other && (other.version === own.version || changedBetweenForms(other, own)?.length === 0))
  if (first === undefined || first.version === own!.version) return report
  const { id, version, files, coversData } = first
  const { files: _, coversData: __, ...rest } = own!
  const environment = { ...rest, id, version, ...(files && { files }), ...(coversData && { coversData }) }
  return { ...report, manifest: { ...(report.manifest as object), environment } }
}

function settingsOf({ manifest, settings }: RunReport): Map<string, string> {
  const { environment, ...rest } = manifest as { readonly environment?: StatedEnvironment }
  const { files, ...stated } = environment ? withHeldNumbers(environment) : {}
  const digests = Object.fromEntries(files?.digests ?? [])
  const all = [...flattened({ environment: { ...stated, file: digests }, ...rest }, ''), ...flattened(settings, '')]
  // Include `env.processes`, which is not in the manifest but can change the number of environments.
  const local = flattened(
    { environment: { options: (settings as { readonly environmentOptions?: object } | null)?.environmentOptions } },
    '',
  )
  return new Map([...local.filter(([name]) => name === 'environment.options.processes'), ...all.filter(([name]) => !NO_SETTING.test(name))])
}

function rank(name: string): number {
  const place = FIRST.indexOf(name.split('.')[0]!)
  return (place === -1 ? FIRST.length : place) - (/^\w+\.id$/.test(name) ? 0.5 : 0)
}

function shownName(name: string): string {
  const rule = RENAMED.find(([pattern]) => pattern.test(name))
  return rule === undefined ? name : name.replace(...rule)
}
