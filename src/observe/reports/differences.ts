/**
 * The settings in which runs differ: first those that all peers of a run share (its manifest), under the names that `--set` takes, and then
 * each peer's local ones.
 */
import { flattened } from './report-tables.ts'
import type { RunReport } from './run-report.ts'

/** Matches the fields that are not compared: those that differ between any two runs, and those that only say where a peer ran. */
const NO_SETTING = /^(name|nonce|initialDigest|protocol|needs|dataDir|peerName|listen|announce|http|modules|environmentOptions)(\.|$)/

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
  const settings = reports.map(settingsOf)
  const names = [...new Set(settings.flatMap((one) => [...one.keys()]))].sort((a, b) => rank(a) - rank(b))
  return names
    .map((name): [string, string[]] => [shownName(name), settings.map((one) => one.get(name) ?? '-')])
    .filter(([, values]) => new Set(values.map((value) => (value === 'none' ? '-' : value))).size > 1)
}

function settingsOf({ manifest, settings }: RunReport): Map<string, string> {
  const { environment, ...rest } = manifest as { readonly environment?: { readonly files?: { readonly digests: [string, string][] } } }
  const { files, ...stated } = environment ?? {}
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
