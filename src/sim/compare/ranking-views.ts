/** The rankings of ordinary runs as text, as CSV, and as the values that pictures and pages show. */

import { type Panel, panelOf, type ShownRanking, type Side } from '../../observe/comparison/model.ts'
import { count, mean, percent, plural, terminalSafe } from '../../observe/format.ts'
import { flag } from '../../util/advice.ts'
import { csvLine } from '../../util/csv.ts'
import { listed } from '../../util/listed.ts'
import { meanOf } from '../../util/numbers.ts'
import { MOST_ADVISED_SEEDS } from './limits.ts'
import type { Estimated } from './ranking.ts'
import { bySetting, bySituation, type Entry, labelOf, type RankedSetting, type Ranking, rankingsOf, valuesAmong } from './rankings.ts'
import { MIN_INTERVAL_SEEDS, markdownTable } from './table.ts'

/** The tables and conclusions of all rankings. */
export function rankingsText(rankings: readonly Ranking[]): string {
  const episodes = rankings.flatMap(({ settings }) => settings.flatMap(({ runs }) => runs.map((run) => run.episodes)))
  const [fewest, most] = [Math.min(...episodes), Math.max(...episodes)]
  const played = `${fewest === most ? '' : `${fewest} to `}${plural(most, 'episode')}`
  const method = `Each run's policy played ${played}, which runs with the same seed share. Brackets hold 95 % intervals over the seeds.`
  const hasSampled = rankings.some(({ settings }) => settings.some(({ runs }) => runs.some((run) => run.sampled)))
  const sampling = hasSampled
    ? ' The column "sampled" counts the policies that beat random and constant actions only with sampled actions, and so played those.'
    : ''
  return [...rankings.map(rankingText), ...(episodes.length > 0 ? [method + sampling] : [])].join('\n\n')
}

function rankingText(ranking: Ranking): string {
  const { situation, settings } = ranking
  const failures = settings.flatMap(({ label, failures }) => failures.map(({ seed, reason }) => [label, String(seed), reason]))
  const parts = [
    situation && `With ${terminalSafe(situation)}:`,
    settingsTable(settings),
    failures.length > 0 && markdownTable(['failed run', 'seed', 'reason'], failures),
    [...verdict(ranking), ...bestLines(ranking)].map(terminalSafe).join('\n'),
  ]
  return parts.filter(Boolean).join('\n\n')
}

function settingsTable(settings: readonly RankedSetting[]): string {
  const all = settings.flatMap(({ runs }) => runs)
  const overSeeds = ({ runs }: RankedSetting, of: (run: (typeof all)[number]) => number | undefined): number | null => {
    const values = runs.flatMap((run) => of(run) ?? [])
    return values.length === 0 ? null : meanOf(values)
  }
  const columns: (readonly [string, (setting: RankedSetting, i: number) => string] | false)[] = [
    ['rank', ({ score }, i) => (score === null ? '-' : String(i + 1))],
    ['setting', ({ label }) => label],
    ['return', ({ score }) => withInterval(score)],
    settings.length > 1 && ['behind the first', ({ behind }) => withInterval(behind)],
    ['worst seed', ({ runs }) => (runs.length === 0 ? '-' : mean(Math.min(...runs.map((run) => run.mean))))],
    all.some((run) => run.successRate !== undefined) && ['success', (setting) => percent(overSeeds(setting, (run) => run.successRate))],
    all.some((run) => run.sampled) && ['sampled', ({ runs }) => `${runs.filter((run) => run.sampled).length} of ${runs.length}`],
    ['steps', (setting) => count(overSeeds(setting, (run) => run.trainingSteps))],
    ['seeds', (setting) => seedsText(setting)],
  ]
  const shown = columns.filter((column) => column !== false)
  return markdownTable(
    shown.map(([name]) => name),
    settings.map((setting, i) => shown.map(([, of]) => of(setting, i))),
  )
}

function seedsText({ runs, failures, seeds }: RankedSetting, unit = ''): string {
  return `${runs.length} of ${seeds}${unit}${failures.length > 0 ? `, ${failures.length} failed` : ''}`
}

export function withInterval(estimate: Estimated | null): string {
  if (estimate === null) return '-'
  return `${mean(estimate.mean)}${estimate.interval === null ? '' : ` [${estimate.interval.map(mean).join(', ')}]`}`
}

function verdict({ settings, winner }: Ranking): string[] {
  const [first, ...others] = settings.filter(({ score }) => score !== null)
  if (first === undefined || others.length === 0) return []
  const changesEnvironment = Object.keys(first.values).some((name) => name.startsWith('env.'))
  const caveat = changesEnvironment
    ? ['These settings change the environment, so the ranking holds only if they leave its rewards comparable.']
    : []
  if (winner !== null) return [`The winner is ${winner}: it is clearly above every other setting.`, ...caveat]
  if (first.runs.length < first.seeds)
    return [`There is no winner, because only ${first.runs.length} of the ${first.seeds} runs of ${first.label} have finished.`, ...caveat]
  if (first.seeds < MIN_INTERVAL_SEEDS)
    return [
      `There is no winner, because the seeds are too few for an interval; give ${flag('seeds', MIN_INTERVAL_SEEDS)} or more.`,
      ...caveat,
    ]
  return [...doubts(first, others), ...caveat]
}

/** Why the first setting, which has finished all its runs, is not the winner. */
function doubts({ label }: RankedSetting, others: readonly RankedSetting[]): string[] {
  const labelsOf = (settings: readonly RankedSetting[]) => listed(settings.map((setting) => setting.label))
  const unclear = others.filter(({ behind }) => !behind?.isClear && !behind?.episodesNeeded)
  if (unclear.length > 0) return [`There is no winner, because the seeds are too few to tell ${label} from:`, ...unclear.map(seedsAdvice)]
  const unproven = others.filter(({ behind }) => behind!.episodesNeeded)
  if (unproven.length > 0) {
    const episodes = Math.max(...unproven.map(({ behind }) => behind!.episodesNeeded!))
    return [
      `There is no winner, because the episodes are too few to tell ${label} from ${labelsOf(unproven)}: a rare loss could reverse the order. With ${flag('episodes', episodes)}, the same policies play more.`,
    ]
  }
  const leading = others.filter(({ behind }) => behind!.leadsOnFresh)
  if (leading.length === 0) return [`There is no winner, because fresh episodes have not confirmed the lead of ${label}.`]
  return [
    `There is no winner, because ${labelsOf(leading)} did better than ${label} on fresh episodes. With a larger ${flag('episodes')}, the same policies play more.`,
  ]
}

function seedsAdvice({ label, behind, runs, seeds }: RankedSetting): string {
  if (behind === null) return `  ${label}, which has finished none of the same seeds.`
  if (runs.length < seeds) return `  ${label}, which has finished only ${runs.length} of its ${seeds} runs.`
  if (behind.seedsNeeded === null) return `  ${label}, which may be just as good: even ${MOST_ADVISED_SEEDS} seeds would not show this gap.`
  return `  ${label}, for which ${flag('seeds', behind.seedsNeeded)} would show a gap of this size.`
}

function bestLines({ settings, best }: Ranking): string[] {
  if (best === null) return []
  const { fresh, seed, exportCommand } = best
  const which = `The best policy of ${settings[0]!.label} is that of seed ${seed}.`
  if (fresh === null) return [`${which} It has not played fresh episodes.`, `To export it: ${exportCommand}`]
  const error = fresh.standardError === null ? '' : ` ± ${mean(fresh.standardError)} (standard error)`
  const success = fresh.successRate === undefined ? '' : `, with a success rate of ${percent(fresh.successRate)}`
  return [
    `${which} It returns ${mean(fresh.mean)}${error} over ${plural(fresh.episodes, 'fresh episode')}${fresh.sampled ? ' with sampled actions' : ''}${success}.`,
    `To export it: ${exportCommand}`,
  ]
}

/** One line for each warning that runs gave, which says how many gave it. */
export function runWarnings(entries: readonly Entry[]): string[] {
  const valuesOf = valuesAmong(entries)
  const all = entries.flatMap((entry) => (entry.result?.warnings ?? []).map((text) => ({ entry, text })))
  // The same warning has other figures in each run.
  return [...Map.groupBy(all, ({ text }) => text.replace(/-?\d[\d.,e-]*/g, '')).values()].map(([first, ...others]) => {
    const { entry, text } = first!
    return `in ${plural(others.length + 1, 'run')}, such as ${labelOf(valuesOf(entry))}, seed ${entry.cell.seed}: ${text}`
  })
}

/** For each run, a line per point of its curve, and a last line with its score or its failure. The column `source` tells them apart. */
export function runsCsv(entries: readonly Entry[]): string {
  const names = Object.keys(entries[0]!.cell.flags).filter((name) => name !== 'algo')
  const lines = entries.flatMap(({ cell, algorithm, result, failure }) => {
    const run = [cell.env, algorithm, ...names.map((name) => cell.flags[name]!), cell.seed]
    if (result === undefined) return failure === undefined ? [] : [[...run, 'failure', failure, '', '']]
    const points = result.curve.map(([steps, value]) => [...run, result.curveOf, '', steps, value])
    return [...points, [...run, 'score', '', result.steps, result.score.mean]]
  })
  const header = ['env', 'algo', ...names.map((name) => name.replace(/^set\./, '')), 'seed', 'source', 'reason', 'steps', 'return']
  return [header, ...lines].map(csvLine).join('')
}

export interface ShownRuns {
  /** The settings in the order of the grid, which gives them their colours, from `firstLook` on. */
  readonly sides: readonly (Side & { readonly runs: readonly Entry[] })[]
  /** A ranking and a panel of curves for each situation. */
  readonly rankings: readonly ShownRanking[]
  readonly panels: readonly Panel[]
}

export function shownRuns(entries: readonly Entry[]): ShownRuns {
  const rankings = rankingsOf(entries)
  let look = 0
  const shown = bySituation(entries).map((runsOfAll, i) => {
    const [{ situation, settings }, valuesOf] = [rankings[i]!, valuesAmong(runsOfAll)]
    const sides = bySetting(runsOfAll).map((runs) => {
      const own = labelOf(valuesOf(runs[0]!))
      const seeds = runs.map(({ result }) => result?.curve ?? [])
      return { own, label: situation ? `${own}, ${situation}` : own, look: look++, runs, seeds }
    })
    const rows = settings.map((setting) => ({
      ...{ label: setting.label, look: sides.find(({ own }) => own === setting.label)!.look, score: setting.score },
      ...{ seeds: setting.runs.map((run) => run.mean), figure: withInterval(setting.score), count: seedsText(setting, ' seeds') },
    }))
    const title = `Return of the policy${situation && ` with ${situation}`}`
    return { sides, panels: panelOf(situation, sides), ranking: { title, verdict: verdict(rankings[i]!), rows } }
  })
  return {
    sides: shown.flatMap(({ sides }) => sides),
    rankings: shown.map(({ ranking }) => ranking),
    panels: shown.flatMap(({ panels }) => panels),
  }
}
