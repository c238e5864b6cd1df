/**
 * Detects a peer whose returns differ from all others' by far more than chance. Peers that average have nearly the same policy, so that
 * peer's environment is probably different. These are pure functions of the peers' reported mean returns. A "window" is the set of recent
 * episodes that one reported mean covers. Chance is estimated from how the means vary between windows.
 */

import { meanOf } from '../../util/numbers.ts'
import { ODD_RETURN_DEVIATIONS, ODD_RETURN_SHARE, ODD_RETURN_WINDOWS, RETURN_HISTORY_WINDOWS } from '../limits.ts'

/** What a peer reported at `atMs`: its steps so far, and the mean return of its last episodes. */
export interface ReturnReading {
  readonly atMs: number
  readonly steps: number
  readonly returnMean: number
}

/** The readings of each peer, oldest first. No two readings of one peer cover the same episode. */
export type ReturnHistory = ReadonlyMap<string, readonly ReturnReading[]>

export interface OddReturns {
  readonly peer: string
  readonly theirs: number
  readonly others: number
}

/**
 * Returns the history updated with `readings` of the peers that are training now. `windowSteps` is the number of steps after which a mean
 * return covers only new episodes.
 */
export function withReadings(history: ReturnHistory, readings: ReadonlyMap<string, ReturnReading>, windowSteps: number): ReturnHistory {
  const next = (before: readonly ReturnReading[], reading: ReturnReading) => {
    const last = before.at(-1)
    // Fewer steps than before mean that the peer has restarted.
    if (last === undefined || reading.steps < last.steps) return [reading]
    return reading.steps - last.steps < windowSteps ? before : [...before, reading].slice(-RETURN_HISTORY_WINDOWS)
  }
  return new Map([...readings].map(([peer, reading]) => [peer, next(history.get(peer) ?? [], reading)]))
}

/**
 * The peers whose last windows all lie far above or far below everything that the others reported in the same time. A peer's first reading
 * only marks the start of its windows, so a newcomer is not compared yet. A slow peer is compared with the others over the whole time that
 * its windows took.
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
    const level = Math.max(Math.abs(meanOf(theirs)), Math.abs(meanOf(others)))
    return gap > ODD_RETURN_DEVIATIONS * chance && gap > ODD_RETURN_SHARE * level
      ? [{ peer, theirs: meanOf(theirs), others: meanOf(others) }]
      : []
  })
}

/** A peer's mean returns that cover the time from `sinceMs` on. Returns null if its readings do not span `sinceMs` to `untilMs`. */
function meanwhile(readings: readonly ReturnReading[], sinceMs: number, untilMs: number): number[] | null {
  const first = readings.findLastIndex(({ atMs }) => atMs <= sinceMs)
  if (first === -1 || readings.at(-1)!.atMs < untilMs) return null
  return readings.slice(Math.max(1, Math.min(first, readings.length - ODD_RETURN_WINDOWS))).map(({ returnMean }) => returnMean)
}

/** Estimates the standard deviation of one window's mean return from the differences between successive windows. */
function variation(series: readonly (readonly number[])[]): number {
  return Math.sqrt(meanOf(series.flatMap((values) => values.slice(1).map((value, i) => (value - values[i]!) ** 2))) / 2)
}

function lowest(values: readonly number[]): number {
  return values.reduce((least, value) => Math.min(least, value))
}

function highest(values: readonly number[]): number {
  return values.reduce((most, value) => Math.max(most, value))
}
