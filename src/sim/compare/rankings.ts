/**
 * The result of a comparison of ordinary runs, as plain data that `--json` and both libraries give. Returns of different environments need
 * not be comparable, so settings are ranked separately for each combination of the environment's arguments.
 */
import { environmentKey } from './cell.ts'
import { episodesWanted, isReversed, type Paired } from './episodes.ts'
import { named } from './groups.ts'
import type { RunCell, RunResult, Score, Scored } from './ordinary.ts'
import { type Estimated, type Gap, rank, type Standing } from './ranking.ts'

export interface ComparedRun extends Score {
  readonly seed: number
  /** The run's data folder on this machine. */
  readonly dataDir: string
  /** The policy that was scored, as a file for `loadPolicy`. */
  readonly policyFile: string
  /** The machine that trained the run. */
  readonly host: string
  readonly trainingSteps: number
}

/** A gap is clear only if both the seeds and the episodes show it. */
export interface Behind extends Gap {
  /** The episodes that each run should play, if the seeds show a gap and the episodes are too few for it. Otherwise null. */
  readonly episodesNeeded: number | null
  /** True if this setting's policy beat the best policy on the fresh episodes. */
  readonly leadsOnFresh: boolean
}

export interface RankedSetting {
  /** The algorithm, and the values that distinguish the setting. */
  readonly label: string
  /** The same, by name. */
  readonly values: Readonly<Record<string, string>>
  /** The mean return over the finished seeds. Null if none has finished. */
  readonly score: Estimated | null
  /** The paired difference to the first setting. */
  readonly behind: Behind | null
  readonly runs: readonly ComparedRun[]
  readonly failures: readonly { readonly seed: number; readonly reason: string }[]
  /** The number of seeds that were asked for. */
  readonly seeds: number
}

/** The policy with the highest score among the runs of the first setting. */
export interface BestPolicy extends Pick<ComparedRun, 'seed' | 'dataDir' | 'policyFile'> {
  /** Its score on episodes that had no part in choosing it. Null if those were not played. */
  readonly fresh: Score | null
  readonly exportCommand: string
}

export interface Ranking {
  /** The environment's arguments for this ranking. Empty if there is only one ranking. */
  readonly situation: string
  /** The settings, best first. */
  readonly settings: readonly RankedSetting[]
  /** The label of the first setting if it is clearly above all others and the fresh episodes agree, and otherwise null. */
  readonly winner: string | null
  readonly best: BestPolicy | null
}

/** One run and what has become of it. `cell` has no private values. */
export interface Entry {
  readonly cell: RunCell
  /** The algorithm that `start` plans for the run. */
  readonly algorithm: string
  readonly dataDir: string
  readonly policyFile: string
  readonly exportCommand: string
  result?: RunResult | undefined
  failure?: string
  /** Set if the run's policy could not play its fresh episodes. */
  failsOnFresh?: true
}

/** Returns a function that gives a run's algorithm, and the settings in which it differs from others of `entries`. */
export function valuesAmong(entries: readonly Entry[]): (entry: Entry) => Readonly<Record<string, string>> {
  const varied = Object.entries(entries[0]!.cell.flags).flatMap(([name, value]) =>
    name !== 'algo' && entries.some(({ cell }) => cell.flags[name] !== value) ? name : [],
  )
  return ({ algorithm, cell }) => ({
    algo: algorithm,
    ...Object.fromEntries(varied.map((name) => [name.replace(/^set\./, ''), cell.flags[name]!])),
  })
}

export function labelOf(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map(([name, value]) => named(name, value))
    .join(', ')
}

/** The runs of each setting. */
export function bySetting<E extends Entry>(entries: readonly E[]): E[][] {
  return [...Map.groupBy(entries, ({ cell }) => JSON.stringify(cell.flags)).values()]
}

/** The runs of each ranking. If nothing but the environment's arguments varies, those are what is compared, in one ranking. */
export function bySituation<E extends Entry>(entries: readonly E[]): (readonly E[])[] {
  const situations = [...Map.groupBy(entries, ({ cell }) => environmentKey(cell)).values()]
  return bySetting(situations[0]!).length > 1 ? situations : [entries]
}

export function rankingsOf(entries: readonly Entry[]): Ranking[] {
  const amongAll = valuesAmong(entries)
  return bySituation(entries).map((situation) => {
    const valuesOf = valuesAmong(situation)
    const { standings, best, isAhead, rivals } = standingsOf(situation)
    const settings = standings.map(({ entrant: { runs }, score, behind }): RankedSetting => {
      const values = valuesOf(runs[0]!)
      const failures = runs.flatMap(({ cell, failure }) => (failure === undefined ? [] : { seed: cell.seed, reason: failure }))
      return { label: labelOf(values), values, score, behind, runs: runs.flatMap(comparedRun), failures, seeds: runs.length }
    })
    const common = Object.entries(amongAll(situation[0]!)).filter(([name]) => !Object.hasOwn(settings[0]!.values, name))
    const havePlayed = best?.result?.fresh !== undefined && rivals.every(({ result, failsOnFresh }) => result?.fresh ?? failsOnFresh)
    const hasWinner = isAhead && havePlayed && !settings.some(({ behind }) => behind?.leadsOnFresh)
    return {
      situation: labelOf(Object.fromEntries(common)),
      settings,
      winner: hasWinner ? settings[0]!.label : null,
      best: best === undefined ? null : bestPolicy(best),
    }
  })
}

/**
 * For each ranking that has a result, the runs that play fresh episodes. The best run comes first. If its setting is about to win, the other
 * settings' runs with the same seed follow, so that the fresh episodes can contradict the scores.
 */
export function freshPlayers<E extends Entry>(entries: readonly E[]): E[][] {
  return bySituation(entries)
    .map(standingsOf)
    .flatMap(({ best, isAhead, rivals }) => (best === undefined ? [] : [[best, ...(isAhead ? rivals : [])]]))
}

interface Standings<E> {
  readonly standings: readonly (Standing<{ readonly runs: readonly E[] }> & { readonly behind: Behind | null })[]
  /** The run with the highest score in the first setting. */
  readonly best: E | undefined
  /** Whether the scores put the first setting clearly above all others. */
  readonly isAhead: boolean
  /** The finished runs of the other settings that have the seed of `best`. */
  readonly rivals: readonly E[]
}

function standingsOf<E extends Entry>(situation: readonly E[]): Standings<E> {
  const ranked = rank(
    bySetting(situation).map((runs) => ({
      runs,
      scores: new Map(runs.flatMap(({ cell, result }) => (result ? [[cell.seed, result.score.mean] as const] : []))),
      lacksRuns: runs.some(({ result }) => result === undefined),
    })),
  )
  const [first, ...others] = ranked.standings.map(({ entrant }) => entrant.runs.filter(({ result }) => result))
  const [best] = first!.toSorted((a, b) => b.result!.score.mean - a.result!.score.mean)
  const standings = ranked.standings.map(({ behind, ...standing }, i) => {
    if (behind === null) return { ...standing, behind }
    const episodesNeeded = behind.isClear ? episodesWanted(pairsOf(first!, others[i - 1]!, 'score')) : null
    const leadsOnFresh = pairsOf([best!], others[i - 1]!, 'fresh').some(isReversed)
    return { ...standing, behind: { ...behind, isClear: behind.isClear && episodesNeeded === null, episodesNeeded, leadsOnFresh } }
  })
  const isAhead = ranked.hasWinner && standings.every(({ behind }) => behind?.isClear !== false)
  return { standings, best, isAhead, rivals: others.flat().filter(({ cell }) => cell.seed === best?.cell.seed) }
}

/** The returns of the runs of two settings, for each seed on which both have played those episodes. */
function pairsOf(first: readonly Entry[], other: readonly Entry[], use: 'score' | 'fresh'): Paired[] {
  return first.flatMap(({ cell, result }) => {
    const [ours, theirs] = [result?.[use], other.find((run) => run.cell.seed === cell.seed)?.result?.[use]]
    return ours && theirs ? [[ours.returns, theirs.returns] as const] : []
  })
}

function comparedRun({ cell, dataDir, policyFile, result }: Entry): ComparedRun[] {
  return result ? [{ seed: cell.seed, ...summed(result.score), dataDir, policyFile, host: result.host, trainingSteps: result.steps }] : []
}

function bestPolicy({ cell, dataDir, policyFile, result, exportCommand }: Entry): BestPolicy {
  return { seed: cell.seed, dataDir, policyFile, fresh: result!.fresh ? summed(result!.fresh) : null, exportCommand }
}

function summed({ returns: _, hasBroken: __, ...score }: Scored): Score {
  return score
}
