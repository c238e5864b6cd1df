/** Numbers, times and names as a person reads them in a terminal. Unknown (null) is a dash. */
import type { Bound } from '../ports/info.ts'

const UNKNOWN = '-'

const BOUNDS = { lower: 'at least ', upper: 'at most ' }

/** 143000 -> "143,000" */
export function count(value: number | null): string {
  return value === null ? UNKNOWN : Math.round(value).toLocaleString('en-US')
}

/** Three digits and a suffix, for narrow columns: 35214 -> "35.2k". Values below 10 get one decimal: 0.52 -> "0.5". */
export function compact(value: number | null): string {
  if (value === null) return UNKNOWN
  for (const [unit, size] of [
    ['G', 1e9],
    ['M', 1e6],
    ['k', 1e3],
  ] as const) {
    // From 0.9995 of a unit on, rounding to three digits gives a whole unit.
    if (value >= 0.9995 * size) return `${(value / size).toPrecision(3)}${unit}`
  }
  return String(value < 9.95 ? Number(value.toFixed(1)) : Math.round(value))
}

/** A return, with at least three significant digits: 476.2, 8.25, 0.500, 0.00123. */
export function mean(value: number | null): string {
  if (value === null) return UNKNOWN
  return value === 0 || Math.abs(value) >= 10 ? value.toFixed(1) : value.toPrecision(3)
}

/** A mean return that may be a bound: "at least 612.0". */
export function bounded(value: number | null, bound: Bound | undefined): string {
  return `${bound ? BOUNDS[bound] : ''}${mean(value)}`
}

/** A rate: 0.873 -> "87.3%", 1 -> "100%" */
export function percent(rate: number): string {
  return `${Number((100 * rate).toPrecision(3))}%`
}

/** A distance: two significant digits, small ones in scientific notation. */
export function distance(value: number | null): string {
  if (value === null) return UNKNOWN
  return value === 0 ? '0' : value >= 0.001 ? Number(value.toPrecision(2)).toString() : value.toExponential(1)
}

/** The steps per second to print for a peer. An older daemon reports no steady speed. */
export function shownSpeed(peer: {
  readonly stepsPerSecond: number | null
  readonly steadyStepsPerSecond?: number | null | undefined
}): number | null {
  return peer.steadyStepsPerSecond === undefined ? peer.stepsPerSecond : peer.steadyStepsPerSecond
}

/** 4.13 -> "4.1 s", 125 -> "2 min 5 s", 11520 -> "3 h 12 min" */
export function duration(seconds: number): string {
  if (seconds < 59.95) return `${seconds.toFixed(1)} s`
  const whole = Math.round(seconds)
  if (whole < 3600) return `${Math.floor(whole / 60)} min ${whole % 60} s`
  return `${Math.floor(whole / 3600)} h ${Math.floor((whole % 3600) / 60)} min`
}

/** 1795990541 -> "2026-11-29 22:15 UTC" */
export function date(unixSeconds: number): string {
  const text = new Date(unixSeconds * 1_000).toISOString()
  return `${text.slice(0, 10)} ${text.slice(11, 16)} UTC`
}

/** The end of a peer id. The start is left out because it is the same for all ids. */
export function shortId(id: string): string {
  return `..${id.slice(-8)}`
}

/** A peer by its name, or by the end of its id where it has none. */
export function peerLabel({ id, name }: { readonly id: string; readonly name?: string | undefined }): string {
  return name === undefined ? shortId(id) : terminalSafe(name)
}

export function plural(amount: number, word: string): string {
  return `${count(amount)} ${word}${amount === 1 ? '' : 's'}`
}

/**
 * Makes `text` fit one line or one cell of a table, by replacing each run of unprintable characters with one space. `Output` escapes other
 * control characters itself, but cannot tell a line break that would forge a line from one of ours.
 */
export function terminalSafe(text: string): string {
  return text.replace(/\p{C}+/gu, ' ')
}

/** Like `terminalSafe`, for a log or a traceback. Line breaks and tabs are kept, and colour codes are removed entirely. */
export function terminalSafeLines(text: string): string {
  return text.replace(/[^\P{Cc}\n\t\r]\[[\d;?]*[a-z]|\r$/gimu, '').replace(/[^\n\t]+/g, terminalSafe)
}
