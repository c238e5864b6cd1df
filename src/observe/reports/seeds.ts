/** Pure functions that group a report's runs into seeds of one setting, and label the runs and settings. */
import type { ShownRanking, Side } from '../comparison/model.ts'
import { differingSettings } from './differences.ts'
import type { RunReport } from './run-report.ts'

export interface LabelledReport extends RunReport {
  /** A label that is unique among the page's runs. */
  readonly label: string
}

export interface Setting extends Side {
  readonly runs: readonly LabelledReport[]
}

/** The runs of a report. One that is in no setting is neither drawn nor counted, and a note says so. */
export interface ComparedRuns {
  readonly reports: readonly LabelledReport[]
  readonly settings: readonly Setting[]
  readonly rankings: readonly ShownRanking[]
  readonly notes: readonly string[]
}

/** The number of digits of a run's id in a label, which are enough to select the run with `--run`. */
const LABEL_DIGITS = 6

/** The length limit for a setting's name and value in a label, so that they fit the legend of a small chart. */
const MAX_SETTING_LABEL = 28

/** Matches the settings that may differ between seeds of one setting: where the runs ran, and what they saved. */
const INCIDENTAL =
  /^(seed|hosts|rendezvous|cores|localPeers|localRank|threads|nice|memoryLimitBytes|mdns|trust|trustGiven|continues|metrics|checkpointMs|averaging\.partner)(\.|$)/

/** Matches the names that `compare` gives to data folders. Unlike a name that the user chose, they do not say what was varied. */
const CELL_FOLDER = /-seed\d+-[0-9a-f]{12}$/

/**
 * Labels each run with the first of these that is unique: its name, its folder's name, a setting that has a different value in every run,
 * its id, or its path.
 */
export function labelled(reports: readonly RunReport[]): LabelledReport[] {
  const setting = differingSettings(reports).find(
    ([name, values]) => new Set(values).size === values.length && values.every((value) => name.length + value.length < MAX_SETTING_LABEL),
  )
  const choices = reports.map(({ name, path, replica }, i) => {
    const id = replica.run.slice(0, LABEL_DIGITS)
    const varied = setting === undefined ? null : `${setting[0]}=${setting[1][i]}`
    return [name || null, path.split(/[/\\]/).at(-1)!, varied, name ? `${name} ${id}` : id, path]
  })
  return reports.map((report, i) => ({ ...report, label: uniqueLabel(choices, i) ?? `run ${i + 1}` }))
}

/**
 * Groups runs that have the same settings, the same number of peers and different seeds. Their names may differ only in digits. A run that
 * was cut short of its budget is no seed of those that reached it. Every other run forms its own group.
 */
export function bySetting(reports: readonly LabelledReport[]): Setting[] {
  const differences = differencesOf(reports)
  const alike = Map.groupBy(reports, ({ record, name, summary }, i) => {
    const isWhole = !['stopped', 'failed'].includes(summary?.reason ?? 'stopped')
    return record === null ? i : JSON.stringify([name?.replace(/\d+/g, ''), isWhole, differences.map(([, values]) => values[i])])
  })
  const groups = [...alike.values()].flatMap((runs) => (new Set(runs.map(seedOf)).size === runs.length ? [runs] : runs.map((run) => [run])))
  const varied = variedTexts(groups.map((runs) => runs[0]!))
  const choices = groups.map((runs, i) => {
    const { name, label, title } = runs[0]!
    if (runs.length === 1) return [(CELL_FOLDER.test(label) && varied[i]) || null, label, `${label}, seed ${seedOf(runs[0]!)}`]
    const shared = runs.every((run) => run.name === name) ? name : name?.replace(/[\s_.-]*\d+/g, '')
    return [shared, varied[i]!, title].map((text) => (text ? `${text} (${runs.length} seeds)` : null))
  })
  return groups.map((runs, i) => ({ runs, look: i, label: uniqueLabel(choices, i) ?? `${runs[0]!.label} and ${runs.length - 1} more` }))
}

export function seedOf({ manifest }: RunReport): number | undefined {
  return (manifest as { readonly seed?: number }).seed
}

function uniqueLabel(choices: readonly (readonly (string | null)[])[], own: number): string | null {
  return choices[own]!.find((label) => label !== null && choices.every((other, i) => i === own || !other.includes(label))) ?? null
}

function differencesOf(reports: readonly RunReport[]): ReturnType<typeof differingSettings> {
  const peers = reports.map(({ record }) => String(1 + Math.max(0, ...(record?.curves.points ?? []).map((point) => point.peers))))
  return [...differingSettings(reports).filter(([name]) => !INCIDENTAL.test(name)), ['peers', peers]]
}

/** Labels such as "gamma=0.9 peers=4". A setting that only follows from an earlier one, as `finalLearningRate` does, is left out. */
function variedTexts(reports: readonly RunReport[]): string[] {
  let texts = reports.map(() => '')
  const isFinal = ([name]: [string, string[]]) => Number(name.startsWith('final'))
  for (const [name, values] of differencesOf(reports).sort((a, b) => isFinal(a) - isFinal(b))) {
    const longer = texts.map((text, i) => `${text} ${name}=${values[i]}`.trim())
    if (new Set(longer).size > new Set(texts).size && values.every((value) => value.length < MAX_SETTING_LABEL)) texts = longer
  }
  return texts
}
