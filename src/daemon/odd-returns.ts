/**
 * Whether one peer's returns differ from all others' by far more than chance. Peers that average act with nearly the same policy, so its environment
 * is then likely another one. Pure functions of the mean returns that peers report; chance is how much those vary from window to window.
 */
import { ODD_RETURN_DEVIATIONS, ODD_RETURN_SHARE, ODD_RETURN_WINDOWS, RETURN_HISTORY_WINDOWS } from './limits.ts'

/** What a peer reported at `atMs`: its steps so far, and the mean return of its last episodes. */
export interface ReturnReading {
  readonly atMs: number
  readonly steps: number
  readonly returnMean: number
}

/** By peer, oldest first; the readings of one peer share no episodes. */
export type ReturnHistory = ReadonlyMap<string, readonly ReturnReading[]>

export interface OddReturns {
  readonly peer: string
  readonly theirs: number
  readonly others: number
}

/** The history after `readings` of the peers that learn now. `windowSteps`: steps in which all episodes behind a mean return are replaced. */
export function withReadings(history: ReturnHistory, readings: ReadonlyMap<string, ReturnReading>, windowSteps: number): ReturnHistory {
  const next = (before: readonly ReturnReading[], reading: ReturnReading) => {
    const last = before.at(-1)
    // Fewer steps than before: it has started again.
    if (last === undefined || reading.steps < last.steps) return [reading]
    return reading.steps - last.steps < windowSteps ? before : [...before, reading].slice(-RETURN_HISTORY_WINDOWS)
  }
  return new Map([...readings].map(([peer, reading]) => [peer, next(history.get(peer) ?? [], reading)]))
}

/**
 * The peers whose last windows all lie far to one side of everything that the others reported meanwhile. A peer's first reading only marks where its
 * windows begin, so a newcomer is neither judged nor a judge; a slow peer is compared with the whole time that its windows took.
 */
export function oddReturns(history: ReturnHistory): OddReturns[] {
  const settled = [...history].filter(([, readings]) => readings.length > ODD_RETURN_WINDOWS)
  if (settled.length < 2) return []
  return settled.flatMap(([peer, readings]) => {
    const sinceMs = readings.at(-ODD_RETURN_WINDOWS - 1)!.atMs
    const theirs = readings.slice(-ODD_RETURN_WINDOWS).map(({ returnMean }) => returnMean)
    const series = settled.filter(([other]) => other !== peer).map(([, other]) => meanwhile(other, sinceMs, readings.at(-1)!.atMs))
    if (series.includes(null)) return []
    const others = series.flat() as number[]
    const gap = Math.max(lowest(theirs) - highest(others), lowest(others) - highest(theirs))
    const chance = Math.max(variation([theirs]), variation(series as number[][]))
    const level = Math.max(Math.abs(mean(theirs)), Math.abs(mean(others)))
    return gap > ODD_RETURN_DEVIATIONS * chance && gap > ODD_RETURN_SHARE * level
      ? [{ peer, theirs: mean(theirs), others: mean(others) }]
      : []
  })
}

/** The mean returns that cover the time since `sinceMs`; null where the readings do not, up to `untilMs`. */
function meanwhile(readings: readonly ReturnReading[], sinceMs: number, untilMs: number): number[] | null {
  const first = readings.findLastIndex(({ atMs }) => atMs <= sinceMs)
  if (first === -1 || readings.at(-1)!.atMs < untilMs) return null
  return readings.slice(Math.max(1, Math.min(first, readings.length - ODD_RETURN_WINDOWS))).map(({ returnMean }) => returnMean)
}

/** Standard deviation of one window's mean, from the differences between successive ones. */
function variation(series: readonly (readonly number[])[]): number {
  return Math.sqrt(mean(series.flatMap((values) => values.slice(1).map((value, i) => (value - values[i]!) ** 2))) / 2)
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}

function lowest(values: readonly number[]): number {
  return values.reduce((least, value) => Math.min(least, value))
}

function highest(values: readonly number[]): number {
  return values.reduce((most, value) => Math.max(most, value))
}
